using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.CrmMon;

/// <summary>Builds the XML of <c>crm_mon</c> in API version 2.25, which the schemas of Pacemaker 2.1.5 and 3.0 both
/// accept. The attributes are in Pacemaker's order, because agents match them with patterns.</summary>
internal static class MonitorXml
{
    private static readonly string[] s_hiddenPrefixes =
        ["#", "fail-count-", "last-failure-", "shutdown", "terminate", "standby", "probe_complete"];

    public static IEnumerable<XElement> Of(MonitorStatus status)
    {
        var run = status.Run;
        XElement[] lists =
        [
            new("node_attributes", run.Nodes.Select(node => Attributes(status, node)).Where(one => one.HasElements)),
            new("node_history", run.Nodes.Select(node => History(status, node)).Where(one => one.HasElements)),
            new("failures", run.Failures.Where(one => !StatusFacts.IsMaskedProbe(one.Entry))
                .Select(failure => Failure(status, failure))),
            new("fence_history", status.Cib.Status.Fencing.Reverse()
                .Select(record => MonitorStatus.FenceEvent(
                    ClockCorrection.Dated(status.Cib, LateFencing.Corrected(record, status.Cib.Status))))),
            new("tickets", status.Cib.Status.Tickets.Select(ticket => Element(
                "ticket", ("id", ticket.Id), ("status", ticket.IsGranted ? "granted" : "revoked"),
                ("standby", ticket.IsStandby)))),
            new("bans", LocationFacts.Bans(status.Cib, run.Now).Select(ban => Element(
                "ban", ("id", ban.Constraint), ("resource", ban.Resource), ("node", ban.Node),
                ("weight", Scores.MinusInfinity), ("promoted-only", ban.IsOfPromotion),
                ("master_only", ban.IsOfPromotion)))),
        ];
        return
        [
            Summary(status), new("nodes", run.Nodes.Select(node => Node(run, node))),
            new("resources", run.Resources.Where(IsListed).Select(Resource)), .. lists.Where(list => list.HasElements),
        ];
    }

    /// <summary>Returns an element with the attributes that are not null.</summary>
    public static XElement Element(string name, params (string Name, object? Value)[] attributes) => new(
        name, attributes.Where(one => one.Value is not null).Select(one =>
            new XAttribute(one.Name, one.Value is string text ? CibXmlWriter.Printable(text) : one.Value!)));

    private static XElement With(this XElement parent, IEnumerable<XElement> children)
    {
        parent.Add(children);
        return parent;
    }

    private static XElement Summary(MonitorStatus status)
    {
        var (run, options, (at, user, origin)) = (status.Run, status.Run.Options, status.LastChange);
        return new XElement(
            "summary",
            Element("stack", ("type", "corosync")),
            status.Cib.FindCoordinator() is not { } coordinator ? Element("current_dc", ("present", false)) : Element(
                "current_dc", ("present", true), ("version", EmulatedPacemaker.Version), ("name", coordinator.Name),
                ("id", coordinator.Id), ("with_quorum", status.Cib.Status.HasQuorum == true)),
            Element("last_update", ("time", status.TimeText(run.Now))),
            Element("last_change", ("time", status.TimeText(at - run.CorrectionSeconds)), ("user", user), ("client", "ha"), ("origin", origin)),
            Element("nodes_configured", ("number", run.Nodes.Count)),
            Element(
                "resources_configured", ("number", run.InstanceCount), ("disabled", run.DisabledCount),
                ("blocked", run.BlockedCount)),
            Element(
                "cluster_options", ("stonith-enabled", options.IsFencingEnabled), ("symmetric-cluster", options.IsSymmetric),
                ("no-quorum-policy", status.Cib.Configuration.NoQuorumPolicy),
                ("maintenance-mode", options.IsInMaintenance), ("stop-all-resources", options.IsStopAll),
                ("stonith-timeout-ms", options.FencingTimeoutMs), ("priority-fencing-delay-ms", options.PriorityFencingDelayMs)));
    }

    private static XElement Node(PolicyRun run, PolicyNode node) => Element(
        "node", ("name", node.Name), ("id", node.Id), ("online", node.IsOnline), ("standby", node.IsStandby),
        ("standby_onfail", node.IsStandbyByFailure), ("maintenance", node.IsInMaintenance), ("pending", node.IsPending),
        ("unclean", node.IsUnclean), ("shutdown", node.IsShuttingDown), ("expected_up", node.IsExpectedUp),
        ("is_dc", node == run.Coordinator), ("resources_running", node.Running.Count),
        ("type", node.IsRemoteKind ? "remote" : "member"));

    private static bool IsListed(PolicyResource resource) =>
        resource.Kind != ResourceKind.Bundle && (!resource.IsRemoved || StatusFacts.IsActive(resource, all: false));

    private static XElement Resource(PolicyResource one) => one.Kind switch
    {
        ResourceKind.Group => Element(
            "group", ("id", one.Id), ("number_resources", one.Children.Count), ("managed", one.IsManaged),
            ("disabled", ResourceSettings.IsDisabled(one))).With(one.Children.Select(Resource)),
        ResourceKind.Clone => Element(
            "clone", ("id", one.Id), ("multi_state", one.IsPromotable), ("unique", one.IsGloballyUnique),
            ("managed", one.IsManaged), ("disabled", ResourceSettings.IsDisabled(one)), ("failed", one.HasFailed),
            ("failure_ignored", one.HasFailureIgnored), ("target_role", TargetRole(one)))
            .With(one.Children.Where(IsListed).Select(Resource)),
        _ => Element(
            "resource", ("id", StatusFacts.PrintedId(one)), ("resource_agent", $"{one.Agent}"),
            ("role", StatusFacts.PendingState(one) ?? $"{StatusFacts.ShownRole(one)}"), ("target_role", TargetRole(one)),
            ("active", StatusFacts.IsActive(one, all: true)), ("orphaned", one.IsRemoved), ("blocked", one.IsBlocked),
            ("managed", one.IsManaged), ("failed", one.HasFailed), ("failure_ignored", one.HasFailureIgnored),
            ("nodes_running_on", one.ActiveOn.Count), ("locked_to", one.LockNode?.Name))
            .With(one.ActiveOn.Select(
                node => Element("node", ("name", node.Name), ("id", node.Id), ("cached", node.IsOnline)))),
    };

    private static string? TargetRole(PolicyResource resource) =>
        resource.Meta.GetValueOrDefault("target-role") is { } role ? $"{ValueText.RoleOf(role)}" : null;

    private static XElement Attributes(MonitorStatus status, PolicyNode node)
    {
        bool IsHidden(string name) =>
            s_hiddenPrefixes.Any(one => name.StartsWith(one, StringComparison.Ordinal)) || status.IsInternal(name);
        return Element("node", ("name", node.Name)).With(node.Attributes
            .Where(pair => node.IsOnline && !IsHidden(pair.Key)).OrderBy(pair => pair.Key, StringComparer.Ordinal)
            .Select(pair => Element("attribute", ("name", pair.Key), ("value", pair.Value))));
    }

    private static XElement History(MonitorStatus status, PolicyNode node) => Element("node", ("name", node.Name)).With(
        from history in node.IsOnline ? node.State?.History ?? [] : []
        let resource = status.Run.FindByHistory(history.ResourceId) ?? status.Run.Find($"{history.ResourceId}:0")
        where resource is not null
        let failures = FailCounts.Of(status.Run, resource, node, isEffective: false, withLaunched: false)
        let entries = history.Entries.Where(IsListed).OrderBy(entry => entry.CallId).ToList()
        where entries.Count > 0 || failures.Count > 0
        select Element(
            "resource_history", ("id", history.ResourceId), ("orphan", false),
            ("migration-threshold", resource.MigrationThreshold), ("fail-count", failures.Count > 0 ? failures.Count : null),
            ("last-failure", failures.LastFailure > 0 ? status.TimeText(failures.LastFailure) : null))
            .With(entries.Select(entry => Operation(status, entry))));

    private static bool IsListed(HistoryEntry entry) => entry is not
        ({ Operation: Tasks.Monitor, Interval.Ticks: 0, ExitCode: OcfExit.NotRunning }
            or { Operation: OperationName.Notify } or { Status: OperationStatus.Pending });

    private static XElement Operation(MonitorStatus status, HistoryEntry entry) => Element(
        "operation_history", ("call", entry.CallId),
        ("task", entry is { Operation: Tasks.Monitor, Interval.Ticks: 0 } ? "probe" : entry.Operation),
        ("rc", entry.ExitCode), ("rc_text", ExitText(entry.ExitCode)),
        ("interval", entry.Interval > TimeSpan.Zero ? $"{(long)entry.Interval.TotalMilliseconds}ms" : null),
        ("last-rc-change", status.TimeText(entry.LastChange)), ("exec-time", $"{entry.ExecTimeMs}ms"),
        ("queue-time", $"{entry.QueueTimeMs}ms"));

    private static XElement Failure(MonitorStatus status, FailedOperation failure)
    {
        var (entry, interval) = (failure.Entry, (long)failure.Entry.Interval.TotalMilliseconds);
        return Element(
            "failure", ("op_key", $"{failure.ResourceId}_{entry.Operation}_{interval}"), ("node", failure.Node.Name),
            ("exitstatus", ExitText(entry.ExitCode)), ("exitreason", entry.ExitReason),
            ("exitcode", Math.Max(0, entry.ExitCode)), ("call", entry.CallId),
            ("status", entry.Status switch
            {
                OperationStatus.Done => "complete",
                OperationStatus.Timeout => "Timed Out",
                _ => "Error",
            }),
            ("last-rc-change", status.TimeText(entry.LastChange)), ("queued", entry.QueueTimeMs), ("exec", entry.ExecTimeMs),
            ("interval", interval), ("task", entry.Operation));
    }

    private static string ExitText(int code) =>
        code is 1 or < 0 or > 9 ? "error" : StatusFacts.ExitText(code).ToLowerInvariant();
}
