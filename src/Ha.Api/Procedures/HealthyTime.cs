using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Xml;

namespace Ha.Api.Procedures;

/// <summary>Decides whether the services that a step of a procedure has started can be trusted, so that the next node
/// may be taken out.</summary>
internal static class HealthyTime
{
    private static readonly TimeSpan s_default = TimeSpan.FromSeconds(15);

    /// <summary>True if each of the running primitives has outlasted its min-healthy-time, and no other node's check of
    /// it is pending or failing.</summary>
    public static bool HasPassed(Cib cib, IEnumerable<Primitive> primitives, long now) => primitives.All(primitive =>
        HistoriesOf(cib, primitive.Id).Select(one => ActivityChecks.HealthySince(one.History)).All(
            start => start is not { Operation: OperationName.Start or OperationName.Promote }
                || now - start.LastChange >= WaitFor(cib.Configuration, primitive).TotalSeconds)
        && IsVerified(cib, [primitive]));

    /// <summary>True if no other node's check of one of the primitives is pending or failing.</summary>
    public static bool IsVerified(Cib cib, IEnumerable<Primitive> primitives) =>
        primitives.SelectMany(primitive => ServiceEndpoint.Of(cib.Configuration, primitive.Id))
            .All(endpoint => RemoteChecks.Of(cib, endpoint).State is RemoteChecks.Verified or RemoteChecks.NotVerified);

    /// <summary>Describes a failure of one of the primitives since a Unix time, or returns null.</summary>
    /// <remarks>A database refuses a promotion in the ordinary course of a switchover.</remarks>
    public static string? FailureSince(Cib cib, IEnumerable<Primitive> primitives, long since) => (
        from primitive in primitives
        from one in HistoriesOf(cib, primitive.Id)
        let failure = ActivityChecks.LastFailure(one.History)
        where failure is { Operation: not OperationName.Promote } && failure.LastChange >= since
        select $"{primitive.Id} failed on {one.Node}{(failure.ExitReason.Length > 0 ? $" ({failure.ExitReason})" : "")}")
        .FirstOrDefault();

    public static IEnumerable<Primitive> ServicesOf(Cib cib) =>
        ServiceSet.AllOf(cib.Configuration).SelectMany(set => set.Members);

    // A service that breaks at the end of its min-healthy-time fails only when its check has been repeated.
    private static TimeSpan WaitFor(Configuration configuration, Primitive primitive)
    {
        var time = Of(configuration, primitive);
        return time > TimeSpan.Zero && CheckAttributes.Of(configuration).GetValueOrDefault(primitive.Id) is { } check
            ? time + ((check.Interval + check.Timeout) * check.Fall) : time;
    }

    // Built-in agents verify their service themselves.
    private static TimeSpan Of(Configuration configuration, Primitive primitive) =>
        MetaAttributes.Of(configuration, primitive.Id, "min-healthy-time") is { } text
        && IntervalText.TryParse(text, out var time) ? time : primitive.Agent is { Class: "ha" } ? default : s_default;

    private static IEnumerable<(string Node, ResourceHistory History)> HistoriesOf(Cib cib, string id) =>
        from node in cib.Status.Nodes
        from history in node.HistoryOf(id) is { } own
            ? [own] : node.History.Where(one => InstanceId.ResourceOf(one.ResourceId) == id)
        select (node.Name, history);
}
