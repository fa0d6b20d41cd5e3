using Ha.Actors.Messaging;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Policy.Scheduling.CrmMon;
using static Ha.Cli.Commands.Takeover.TakeoverFinding;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Judges a cluster's CIB before a handover. Pure functions.</summary>
internal static class TakeoverChecks
{
    private const string WithWatchdog = "with three nodes or more, set 'watchdog = /dev/watchdog' in /etc/ha/node.conf on every node. "
        + "Otherwise, put a power fence device or an SBD disk into the same fencing level";

    /// <summary>Returns what prevents a handover in either direction.</summary>
    public static IEnumerable<TakeoverFinding> OfState(Cib cib, CorosyncConfiguration corosync, long now, bool isLive)
    {
        var status = new MonitorStatus(cib, now, isLive);
        var unknown = corosync.Nodes.Select(node => node.Name)
            .Except(cib.Configuration.Nodes.Select(node => node.Name));
        return
        [
            .. status.UnavailableNodes.Union(unknown).Select(node =>
                Required($"The node '{node}' is not online", "bring it online, or remove it from the cluster")),
            .. status.Active.Where(one => one.HasFailed).Select(one =>
                Required($"{one.Id} has failed on {one.Node}", "repair it, and clean it up")),
        ];
    }

    public static IEnumerable<TakeoverFinding> OfPacemaker(Configuration configuration)
    {
        foreach (var agent in KnownAgents.Of(configuration).Where(one => one.Status == KnownAgents.Unsupported))
        {
            yield return Unsupported($"{agent.Agent}: {agent.Reason}");
        }

        foreach (var resource in KnownAgents.Primitives(configuration))
        {
            foreach (var pair in resource.Parameters.EffectiveValues().Where(pair => pair.Value == "lrm://"))
            {
                yield return Required(
                    $"cibsecret holds the parameter {pair.Key} of {resource.Id}", $"run 'cibsecret unstash {resource.Id} {pair.Key}', and use 'ha secret' after the takeover");
            }
        }
    }

    public static IEnumerable<TakeoverFinding> OfImport(TakeoverImport import) =>
    [
        // The check queries the disks for the reservation keys of HA4125.
        .. import.Notes.Where(note => note.Code != "HA4125").Select(note => note.Code switch
        {
            "HA4112" or "HA4127" or "HA4128" => Unsupported(TextOf(note)),
            _ => CibImport.IsLoss(note) ? Required(TextOf(note), "correct or remove that in Pacemaker") : Difference(TextOf(note)),
        }),
        .. import.StateConstraints.Select(one => Difference(
            $"The constraint {one.Id} was left by a move, a ban or DRBD. It stays in force until it is cleared, but is not written to cluster.conf")),
    ];

    /// <summary>Judges the results of <c>ha check</c>. The takeover sets the node's name itself, and the timeouts are
    /// those that Pacemaker used.</summary>
    /// <param name="setsWatchdog">True if the takeover also sets the node's watchdog.</param>
    public static IEnumerable<TakeoverFinding> OfFile(IEnumerable<Diagnostic> diagnostics, bool setsWatchdog = false) =>
        diagnostics.Where(one => one.Code is not ("HA2126" or "HA2197") && !(setsWatchdog && one.Code is "HA2147" or "HA2148"))
        .Select(one => one switch
        {
            { Code: "HA2138" } => Required(TextOf(one), WithWatchdog),
            { Code: "HA2147" or "HA2148" or "HA4068" } => Required(TextOf(one), one.Fix),
            { Code: "HA2232" } => Unsupported(TextOf(one)),
            { Severity: Severity.Error } or { Code: "HA2155" } or { PreventsTakeover: true } =>
                Required(TextOf(one), one.Fix),
            _ => Difference(TextOf(one), one.Fix),
        });

    public static IEnumerable<TakeoverFinding> OfBehavior(Configuration imported)
    {
        var unmonitored = KnownAgents.Primitives(imported)
            .Where(one => one.Operations.Any(op => op.Name == OperationName.Monitor && DefaultMonitors.IsDefault(op)));
        if (string.Join(", ", unmonitored.Select(one => one.Id)) is { Length: > 0 } names)
        {
            yield return Difference($"These resources lack a monitor for a role, and get a default one: {names}");
        }

        yield return Difference("A resource that keeps failing is restarted after growing pauses, and moves after three quick failures");
    }

    /// <summary>Returns what Pacemaker could not take back.</summary>
    public static IEnumerable<TakeoverFinding> OfReturn(Configuration configuration)
    {
        foreach (var resource in KnownAgents.Primitives(configuration).Where(one => one.Agent?.Class == "ha"))
        {
            yield return Unsupported($"{resource.Id} uses the built-in agent {resource.Agent}, which Pacemaker cannot run", "replace it with an OCF agent");
        }

        foreach (var witness in Witnesses.Of(configuration))
        {
            yield return Unsupported($"{witness} is a witness, on which Pacemaker would run resources", "remove it from the cluster");
        }

        foreach (var alert in configuration.Alerts.Where(ReturnCib.IsBuiltIn))
        {
            yield return Difference($"The alert {alert.Id} is left out, because Pacemaker has no {alert.Path}");
        }

        foreach (var resource in CheckAttributes.Of(configuration).Keys)
        {
            yield return Difference($"Pacemaker does not run the check of {resource}");
        }
    }

    private static string TextOf(Diagnostic diagnostic) => $"{diagnostic.Code}: {diagnostic.Message}";
}
