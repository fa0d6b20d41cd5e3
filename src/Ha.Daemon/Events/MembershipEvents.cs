using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Events;

/// <summary>A node that has joined, was lost, has rebooted or has restarted its daemon.</summary>
internal sealed record MembershipEvent(string Node, string Text, string? Code = null);

/// <summary>Derives node join and loss events by comparing the members of consecutive epochs.</summary>
internal sealed class MembershipEvents
{
    private readonly HashSet<string> _left = new(StringComparer.Ordinal);

    // The hosts that were up without their daemon in the last epoch, and may be running resources.
    private List<string> _withoutDaemon = [];

    // The members of the last epoch, sorted so that all nodes produce events in the same order. Null until an epoch is
    // known.
    private List<string>? _members;

    // The coordinator of the last epoch. Null until an epoch is known.
    private string? _coordinator;

    // The incarnations of the daemons in the last epoch. The CIB has them with a suffix, and empty after a shutdown.
    private Dictionary<string, string> _daemons = [];

    // The boot in each node's last report, unless the node has shut down or been fenced since.
    private readonly Dictionary<string, string> _boots = new(StringComparer.Ordinal);

    // The members with a new daemon, whose report will show whether their host has rebooted.
    private readonly HashSet<string> _restarted = new(StringComparer.Ordinal);

    // The log index of the last processed change.
    private long _index = -1;

    /// <summary>Prepares for a batch of changes. If there is a gap since the previous batch, the members are rebuilt
    /// from the status before the changes.</summary>
    public void Begin(Status before, ValueList<CommittedChange> changes)
    {
        if (changes.IsEmpty)
        {
            return;
        }

        _boots.Clear();
        foreach (var node in changes.Any(one => one.Change is CibChange.StartEpoch or CibChange.ReportNode)
            ? before.Nodes : [])
        {
            NoteBoot(node.Name, node.Incarnation);
        }

        if (changes[0].Index != _index + 1)
        {
            _restarted.Clear();

            // Leave out nodes whose join state is "pending". Such a host is an engine member but not in the epoch:
            // either its daemon has exited, or it has not yet reported to the coordinator. Keep them if no daemon is up
            // at all.
            var hosts = before.Nodes.Where(node => node.IsMember == true).ToList();
            var isSettled = hosts.Any(node => node.IsProcessUp == true);
            var members = hosts.Where(node => !isSettled || node.Join != "pending").ToList();
            _members = hosts.Count == 0 ? null : [.. members.Select(node => node.Name).Order(StringComparer.Ordinal)];
            _coordinator = before.Nodes
                .FirstOrDefault(node => node.Id == before.CoordinatorId || node.Name == before.CoordinatorId)?.Name;

            // The incarnation of a daemon that has not reported yet is unknown.
            _daemons = hosts.Exists(node => node is { Join: "pending", Incarnation: "" }) ? []
                : before.Nodes.Where(node => node.Expected is "member" or "down").DistinctBy(node => node.Name)
                    .ToDictionary(node => node.Name, node => node.Incarnation, StringComparer.Ordinal);
            _withoutDaemon =
                [.. hosts.Except(members).Where(node => node.Expected == "member").Select(node => node.Name)];

            // These nodes have shut down cleanly, but no epoch without them has started yet.
            _left.Clear();
            _left.UnionWith(members.Where(node => node.Expected == "down").Select(node => node.Name));
        }

        _index = changes[changes.Count - 1].Index;
    }

    /// <summary>Returns the text that summarizes a new epoch, or nothing for any other change. Call it before
    /// <see cref="Of"/>, which replaces the previous epoch's members.</summary>
    public IReadOnlyList<string> SummaryOf(CibChange change)
    {
        if (change is not CibChange.StartEpoch start)
        {
            return [];
        }

        var nodes = start.Members.Select(member => member.Node).ToList();
        var names = string.Join(", ", nodes);
        var isSame = _left.Count == 0 && _members is not null
            && _members.SequenceEqual(nodes.Order(StringComparer.Ordinal), StringComparer.Ordinal);
        var text = !isSame ? MembershipText.Changed(names, start.Coordinator)
            : _coordinator != start.Coordinator ? MembershipText.CoordinatorChanged(names, start.Coordinator)
            : MembershipText.Unchanged(names, start.Coordinator);
        return [text];
    }

    /// <summary>Returns the join and loss events that a change causes.</summary>
    public IReadOnlyList<MembershipEvent> Of(CibChange change)
    {
        if (change is CibChange.LeaveNode leave)
        {
            _left.Add(leave.Node);
            _boots.Remove(leave.Node);
        }

        if (change is CibChange.ReportNode report)
        {
            return OfReport(report);
        }

        if (change is not CibChange.StartEpoch start)
        {
            return [];
        }

        List<string> now = [.. start.Members.Select(member => member.Node).Order(StringComparer.Ordinal)];
        var before = _members ?? now;
        var missing = before.Union(_withoutDaemon).Except(now).Except(_left).Order(StringComparer.Ordinal).ToList();
        var gone = missing.Where(node => !start.Ring.Contains(node) || !_withoutDaemon.Contains(node)).Select(node =>
            start.Ring.Contains(node)
                ? new MembershipEvent(node, $"the ha daemon on {node} dropped out of the cluster, but its host is up")
                : new MembershipEvent(node, $"{node} was lost", EventCodes.NodeLost));
        var came = now.Except(before, StringComparer.Ordinal)
            .Select(node => new MembershipEvent(node, $"{node} joined", EventCodes.NodeJoined));
        IReadOnlyList<MembershipEvent> news = [.. gone, .. came, .. Restarts(start, before)];
        _daemons = start.Members.ToDictionary(member => member.Node, one => one.Incarnation, StringComparer.Ordinal);
        (_members, _coordinator, _withoutDaemon) = (now, start.Coordinator, missing.FindAll(start.Ring.Contains));
        _left.Clear();
        return news;
    }

    // If the quorum depended on a daemon, no epoch shows its absence, and only its new incarnation shows the restart.
    private List<MembershipEvent> Restarts(CibChange.StartEpoch start, List<string> before)
    {
        var started = start.Members.Where(member => _daemons.GetValueOrDefault(member.Node)
            ?.StartsWith(member.Incarnation, StringComparison.Ordinal) is not true).Select(one => one.Node).ToList();
        if (_daemons.Count > 0 && started.Count == start.Members.Count)
        {
            return [new MembershipEvent("", MembershipText.Restarted, EventCodes.ClusterRestarted)];
        }

        var restarted = started.FindAll(node => before.Contains(node) && _daemons.ContainsKey(node));
        _restarted.UnionWith(restarted.Where(_boots.ContainsKey));
        return [.. restarted.Where(node => !_boots.ContainsKey(node)).Select(DaemonRestarted)];
    }

    private List<MembershipEvent> OfReport(CibChange.ReportNode report)
    {
        var (node, earlier) = (report.Node, _boots.GetValueOrDefault(report.Node));
        var hasRestarted = _restarted.Remove(node);
        NoteBoot(node, report.Incarnation);
        return earlier is not null && _boots.GetValueOrDefault(node, earlier) != earlier
            ? [new MembershipEvent(node, $"{node} rebooted without a clean shutdown", EventCodes.NodeRebooted)]
            : hasRestarted ? [DaemonRestarted(node)] : [];
    }

    private void NoteBoot(string node, string incarnation)
    {
        _boots.Remove(node);
        if (HostIdentity.In(incarnation) is { } host)
        {
            _boots.Add(node, host.Boot);
        }
    }

    private static MembershipEvent DaemonRestarted(string node) => new(node, $"the ha daemon on {node} restarted");
}
