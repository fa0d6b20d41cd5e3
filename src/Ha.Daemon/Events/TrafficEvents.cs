using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip.Provider;

namespace Ha.Daemon.Events;

/// <summary>Derives events for the outages that fail no operation: an address that is not advertised or not confirmed
/// by its provider, and a director without servers. One instance follows one batch of changes.</summary>
/// <param name="before">The status before the batch.</param>
internal sealed class TrafficEvents(Status before)
{
    private readonly Dictionary<(string Node, string Resource), bool> _isDown = [];
    private readonly Dictionary<(string Node, string Resource), string> _reasons = [];

    /// <summary>Returns the start or end of an outage that the batch's next change shows.</summary>
    public IEnumerable<(string Node, string Resource, string Text)> Of(CibChange change) => change switch
    {
        CibChange.RecordResult { Agent: { Class: "ha", Type: "vip" } } result =>
            OfAddress(result) is { } text ? [(result.Node, result.ResourceId, text)] : [],
        CibChange.SetAttribute { IsPermanent: false } set when BalancerReport.BalancerOf(set.Name) is { } id =>
            OfBalancer(set, id) is { } text ? [(set.Node, id, text)] : [],
        _ => [],
    };

    private string? OfAddress(CibChange.RecordResult result)
    {
        var (node, id, entry) = (result.Node, result.ResourceId, result.Entry);
        var last = before.Find(node)?.HistoryOf(id)?.Entries.Where(one => one.Status == OperationStatus.Done)
            .MaxBy(one => one.CallId);
        var reason = _reasons.GetValueOrDefault((node, id), last?.ExitReason ?? "");
        _reasons[(node, id)] = entry.ExitReason;
        return !IsChanged(node, id, last?.ExitCode == OcfExit.Degraded, entry.ExitCode == OcfExit.Degraded) ? null
            : entry switch
            {
                { ExitCode: OcfExit.Degraded } => $"{id} on {node}: {entry.ExitReason}",
                { Operation: OperationName.Monitor, Status: OperationStatus.Done, ExitCode: OcfExit.Ok } =>
                    $"{id} on {node} is {(ProviderAddressRules.IsAboutProvider(reason) ? "confirmed by its provider" : "advertised")} again",
                _ => null,
            };
    }

    private string? OfBalancer(CibChange.SetAttribute set, string id)
    {
        static bool IsDown(BalancerReport? report) => report is { Active: true } && report.HasNoServer();
        var last = BalancerReport.Parse(before.Find(set.Node)?.Attributes.EffectiveValue(set.Name));
        var report = BalancerReport.Parse(set.Value);
        return !IsChanged(set.Node, id, IsDown(last), IsDown(report)) || report is not { Active: true } ? null
            : !IsDown(report) ? $"balancer {id} on {set.Node} has a backend server in service again"
            : $"balancer {id} on {set.Node} has no backend server in service"
                + (report.Servers is [var first, ..] ? $"; {first.Name} is {first.State}: {first.Reason}" : "");
    }

    private bool IsChanged(string node, string id, bool wasDownBeforeBatch, bool isDown)
    {
        var wasDown = _isDown.GetValueOrDefault((node, id), wasDownBeforeBatch);
        _isDown[(node, id)] = isDown;
        return wasDown != isDown;
    }
}
