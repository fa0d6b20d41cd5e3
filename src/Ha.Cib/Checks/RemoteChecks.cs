using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Checks;

/// <summary>The result of one node's check of a service that runs on another. It is a stored format.</summary>
/// <param name="Run">The <see cref="ServiceRun.Id"/> that it is about.</param>
/// <param name="State">One of the constants of <see cref="RemoteChecks"/>.</param>
/// <param name="Reason">Why the check did not pass.</param>
/// <param name="Reached">The endpoint's target, if this node has ever reached it.</param>
/// <param name="Stage">Where a check got no answer: <see cref="RemoteChecks.Connect"/> or
/// <see cref="RemoteChecks.Response"/>. Null for a wrong answer, unless it is
/// <see cref="RemoteChecks.Rejected"/>.</param>
/// <param name="FailsAlone">True if the check has kept failing since a time when another node's passed.</param>
public sealed record RemoteResult(
    string Run, string State, string Reason = "", string Reached = "",
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] string? Stage = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool FailsAlone = false)
{
    /// <summary>True if the check has failed, or its first attempts have.</summary>
    [JsonIgnore]
    public bool IsFailure => State == RemoteChecks.Unreachable || (State == RemoteChecks.Pending && Reason.Length > 0);
}

/// <summary>A service that runs together with its address.</summary>
/// <param name="Node">Their node.</param>
/// <param name="Id">Changes with each start, so that no result outlasts a move or a restart.</param>
/// <param name="Since">The time of the later start in Unix seconds.</param>
public sealed record ServiceRun(string Node, string Id, long Since);

/// <summary>Combines what other nodes have found when they checked a service through its virtual IP.</summary>
public static class RemoteChecks
{
    /// <summary>The states of a result. A pending one has a reason if the first attempts have failed.</summary>
    public const string Verified = "verified", Unreachable = "unreachable", NotVerified = "not-verified",
        Pending = "pending";

    /// <summary>The stages of a check.</summary>
    public const string Connect = "connect", Response = "response";

    /// <summary>The stage of a check that used to pass, and gets a status such as 403. It is not verified.</summary>
    public const string Rejected = "rejected";

    // Bounds the load on the service and the log entries after a failover.
    private const int MaxCheckers = 3;

    /// <summary>Reads and writes a node's results.</summary>
    public static NodeReport<RemoteResult> Report => AttributeKeys.RemoteChecks;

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
                && !IsCutOff(cib, node) && (!endpoint.IsImplied || KnowsImpliedChecks(node))
                && ResourceReadiness.Of(node, endpoint.AddressResource)
                    is { IsFromLastRun: true } or { FailsCheck: true } or { IsNotReady: false, IsChanging: false })
            .OrderBy(node => node.Name, StringComparer.Ordinal).Take(MaxCheckers);

    /// <summary>Returns each checking node with its result, which is null until it has one for this run.</summary>
    public static IEnumerable<(string Node, RemoteResult? Result)> ResultsOf(
        Cib cib, ServiceEndpoint endpoint, ServiceRun run) =>
        from node in CheckersOf(cib, endpoint, run)
        let result = Report.Of(node)?.GetValueOrDefault(endpoint.Key)
        select (node.Name, result?.Run == run.Id ? result : null);

    /// <summary>Returns the failed checks of a run, or none if some node reaches the service.</summary>
    public static List<(string Node, RemoteResult Result)> FailuresOf(Cib cib, ServiceEndpoint endpoint, ServiceRun run)
    {
        var results = ResultsOf(cib, endpoint, run).ToList();
        return results.Exists(one => one.Result?.State == Verified) ? []
            : [.. results.Where(one => one.Result is { IsFailure: true }).Select(one => (one.Node, one.Result!))];
    }

    /// <summary>True if the service was last found unreachable, and no node is left to check it. Only a client that is
    /// served can then show that it works.</summary>
    public static bool HasLostCheckers(Cib cib, ServiceEndpoint endpoint, ServiceRun run) => !endpoint.IsBalancer
        && ResourceReadiness.Of(cib.Status.Find(run.Node), endpoint.AddressResource).IsStillUnreachable
        && !CheckersOf(cib, endpoint, run).Any() && ThirdPartyReport.Of(cib.Status.Find(run.Node)) is not null;

    /// <summary>True if any node has published a failed check. It is quicker than <see cref="FailuresOf"/>.</summary>
    public static bool HasAnyFailure(Cib cib) =>
        cib.Status.Nodes.Any(node => Report.Of(node)?.Values.Any(result => result.IsFailure) is true);

    /// <summary>Returns the combined state, and the reason for it. One node that reaches the service suffices. A
    /// failure counts only when the service's own node has looked for clients that are served.</summary>
    public static (string State, string Reason) Of(Cib cib, ServiceEndpoint endpoint)
    {
        if (RunOf(cib, endpoint) is not { } run)
        {
            return (NotVerified, "");
        }

        var ofCheckers = OfCheckers(cib, endpoint, run);
        if (FailuresOf(cib, endpoint, run) is not [_, ..] failures)
        {
            return ofCheckers;
        }

        // A holder that reports no third parties will report no finding either.
        var finding = HolderFinding.Of(cib, endpoint, run);
        if (finding is null && !endpoint.IsBalancer && ThirdPartyReport.Of(cib.Status.Find(run.Node)) is not null)
        {
            return (Pending, "");
        }

        return finding?.Verdict switch
        {
            HolderFinding.Serves or HolderFinding.Filtered => (NotVerified, ""),
            HolderFinding.Fails or HolderFinding.Duplicate => ofCheckers,
            _ => failures is [{ Result.FailsAlone: true }] ? (NotVerified, "") : ofCheckers,
        };
    }

    private static (string State, string Reason) OfCheckers(Cib cib, ServiceEndpoint endpoint, ServiceRun run)
    {
        string[] precedence = [Verified, Pending, Unreachable];
        var results = (
            from one in ResultsOf(cib, endpoint, run)
            orderby one.Result is null
            select one.Result is { } result ? (result.State, $"from {one.Node}: {result.Reason}") : (Pending, "")).ToList();
        return precedence.SelectMany(state => results.Where(result => result.Item1 == state))
            .FirstOrDefault((NotVerified, ""));
    }

    // Release 1.1 does not run them, and reports no subnets. Remove this in 1.3.
    private static bool KnowsImpliedChecks(NodeState node) => ThirdPartyReport.Of(node) is { Subnets: not null };

    private static bool IsCutOff(Cib cib, NodeState node) =>
        ThirdPartyReport.Of(node) is { Answers: false } report && ThirdPartyReport.ReachedBy(cib, report).Any();
}
