using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Checks;

/// <summary>The result of one node's check of a service that runs on another. It is a stored format.</summary>
/// <param name="Run">The <see cref="ServiceRun.Id"/> that it is about.</param>
/// <param name="State">One of the constants of <see cref="RemoteChecks"/>.</param>
/// <param name="Reason">Why the check did not pass.</param>
/// <param name="Reached">The endpoint's target, if this node has ever reached it.</param>
public sealed record RemoteResult(string Run, string State, string Reason = "", string Reached = "");

/// <summary>A service that runs together with its address.</summary>
/// <param name="Node">Their node.</param>
/// <param name="Id">Changes with each start, so that no result outlasts a move or a restart.</param>
/// <param name="Since">The time of the later start in Unix seconds.</param>
public sealed record ServiceRun(string Node, string Id, long Since);

/// <summary>Combines what other nodes have found when they checked a service through its virtual IP.</summary>
public static class RemoteChecks
{
    /// <summary>The name of the node attribute. The scheduler ignores it.</summary>
    public const string Attribute = "#remote-checks";

    /// <summary>The states of a result. A pending one has a reason if the first attempts have failed.</summary>
    public const string Verified = "verified", Unreachable = "unreachable", NotVerified = "not-verified",
        Pending = "pending";

    // Bounds the load on the service and the log entries after a failover.
    private const int MaxCheckers = 3;

    /// <summary>Reads and writes a node's results.</summary>
    public static NodeReport<RemoteResult> Report { get; } = new(Attribute, () => RecordJson.Default.RemoteResults);

    /// <summary>Returns the current run, or null if there is nothing to verify.</summary>
    public static ServiceRun? RunOf(Cib cib, ServiceEndpoint endpoint) => (
        from node in cib.Status.Nodes
        where endpoint.IsRemote && node is { IsMember: true, IsProcessUp: true }
        let address = ActivityChecks.HealthySince(node.HistoryOf(endpoint.AddressResource))
        let service = ActivityChecks.HealthySince(node.HistoryOf(endpoint.Resource))
        where address is not null && service is not null && IsMonitored(node.HistoryOf(endpoint.Resource)!)
            && !(endpoint.IsBalancer && ResourceReadiness.Of(node, endpoint.Resource).IsNotReady)
        let since = Math.Max(address.LastChange, service.LastChange)
        select new ServiceRun(node.Name, $"{node.Name} {address.CallId} {service.CallId} {since}", since))
        .FirstOrDefault();

    /// <summary>True if the resource has a recurring monitor. Maintenance mode cancels those.</summary>
    public static bool IsMonitored(ResourceHistory history) => history.Entries.Any(
        entry => entry.Interval > TimeSpan.Zero && !Apply.OperationApply.IsFailureRecord(entry));

    /// <summary>Returns the nodes that check a run. One whose own network has a problem would blame the
    /// service.</summary>
    public static IEnumerable<NodeState> CheckersOf(Cib cib, ServiceEndpoint endpoint, ServiceRun run) =>
        cib.Status.Nodes.Where(node => node is { IsMember: true, IsProcessUp: true } && node.Name != run.Node
                && !NodeVersions.LacksLevel(node) && ResourceReadiness.Of(node, endpoint.AddressResource)
                    is { IsFromLastRun: true } or { IsNotReady: false, IsChanging: false })
            .OrderBy(node => node.Name, StringComparer.Ordinal).Take(MaxCheckers);

    /// <summary>Returns the combined state, and the reason for it. One node that reaches the service
    /// suffices.</summary>
    public static (string State, string Reason) Of(Cib cib, ServiceEndpoint endpoint)
    {
        if (RunOf(cib, endpoint) is not { } run)
        {
            return (NotVerified, "");
        }

        string[] precedence = [Verified, Pending, Unreachable];
        var results = (
            from node in CheckersOf(cib, endpoint, run)
            let result = Report.Of(node)?.GetValueOrDefault(endpoint.Resource)
            orderby result?.Run != run.Id
            select result?.Run == run.Id ? (result.State, $"from {node.Name}: {result.Reason}") : (Pending, "")).ToList();
        return precedence.SelectMany(state => results.Where(result => result.Item1 == state))
            .FirstOrDefault((NotVerified, ""));
    }
}
