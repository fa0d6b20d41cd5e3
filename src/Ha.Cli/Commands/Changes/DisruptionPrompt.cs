using Ha.Api;
using Ha.Api.Views;
using Ha.Health.Facts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Commands.Changes;

/// <summary>Warns if leaving maintenance mode would fence a node or have no effect, or if a drain or manual fencing
/// would stop a service. At a terminal it asks for confirmation.</summary>
internal static class DisruptionPrompt
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns why the command must end here, or null to send the change.</summary>
    public static async Task<string?> Refusal(
        Invocation call, NodeClient client, Cib cib, CibChange change, long now, CancellationToken cancel)
    {
        if (StillPaused(cib, change) is { } note)
        {
            call.Note($"Warning: {note}");
        }

        // A script may resume right after it has started a daemon, so that daemon gets its usual time to join.
        var began = TimeProvider.System.GetTimestamp();
        while (!call.Interactive && WithoutDaemon(cib, change, now) is [var node, ..])
        {
            if (TimeProvider.System.GetElapsedTime(began).TotalSeconds >= PolicyEngine.DaemonGraceSeconds)
            {
                return $"This command would get {node} fenced, because ha is not running there, so the cluster could not monitor or stop that node's resources when it manages them again. "
                    + "Run 'systemctl start ha' on that host first, or repeat your original command with --yes to proceed anyway.";
            }

            await Task.Delay(s_pollInterval, TimeProvider.System, cancel);
            cib = (await client.ReadCib(cancel)).Cib ?? cib;
        }

        var warning = Warning(cib, change, now);
        if (warning.Length > 0 && !call.Interactive)
        {
            call.Note($"Warning: {warning.TrimEnd()}");
        }

        return warning.Length == 0 || !call.Interactive || call.Confirm(warning) ? null : "Canceled. Nothing was changed.";
    }

    /// <summary>Returns the fencing and the outages that the change causes, each as a sentence and a space.</summary>
    public static string Warning(Cib cib, CibChange change, long now)
    {
        var warning = string.Concat(PreviewView.FencedOnResume(cib, change, now)
            .Select(node => $"{node} will be fenced, because {PreviewView.WhyFenced(cib, node)}. "));
        warning += PreviewView.StoppedByDrain(cib, change, now) is [_, ..] stopped
            ? $"No other node can run {string.Join(", ", stopped)}, so draining the node (putting it in standby) causes an outage. " : "";
        warning += PreviewView.QuorumLoss(cib, change) is { } loss ? $"{loss} " : "";
        warning += TrafficWarnings.Of(cib, change);
        return warning + (change is not CibChange.SetAttribute { Name: "standby", Value: not null } drain ? ""
            : string.Concat(DatabaseView.BlockedWithout(cib, drain.Node).Select(database =>
                $"Writes to {database} will be blocked while {drain.Node} is drained (in standby), because too few replicas remain. ")));
    }

    /// <summary>Returns why a resumed resource or node stays in maintenance mode, or null.</summary>
    public static string? StillPaused(Cib cib, CibChange change)
    {
        var name = change switch
        {
            CibChange.SetMeta { Name: "maintenance", Value: null } set => set.ResourceId,
            CibChange.SetAttribute { Name: "maintenance", Value: null } set => set.Node,
            _ => null,
        };
        if (name is null)
        {
            return null;
        }

        if (HealthRules.IsInMaintenance(cib))
        {
            return $"{name} stays in maintenance mode, because the whole cluster is in maintenance mode. To end that, run 'ha resume'.";
        }

        var holder = change is not CibChange.SetMeta ? null : CibChanges.Apply(cib, change).Cib.Configuration.Resources
            .SelectMany(ResourceTree.Of).FirstOrDefault(one => ResourceTree.Of(one).Any(part => part.Id == name)
                && BooleanText.IsTrue(one.Meta.EffectiveValue("maintenance")));
        return holder is null ? null
            : holder.Id == name ? $"{name} stays in maintenance mode, because the configuration file sets 'maintenance' for it. To end maintenance mode, remove that setting and run 'ha apply'."
            : $"{name} stays in maintenance mode, because it is part of {holder.Id}, which is in maintenance mode. To end that, run 'ha resume {holder.Id}'.";
    }

    /// <summary>Returns the nodes that the change would get fenced only because their daemon is stopped.</summary>
    public static List<string> WithoutDaemon(Cib cib, CibChange change, long now) =>
        PreviewView.FencedOnResume(
                cib, change, now,
                includesFiles: cib.Status.Nodes.Any(node => node is { IsMember: true, IsProcessUp: not true }))
            .FindAll(node => cib.Status.Find(node) is { IsMember: true, IsProcessUp: not true });
}
