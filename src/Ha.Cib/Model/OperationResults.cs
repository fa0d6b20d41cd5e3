namespace Ha.InformationBase.Model;

/// <summary>Reads the operation results in a change, whether it has one or a batch.</summary>
public static class OperationResults
{
    private static readonly AgentName s_unknownAgent = new("", null, "");
    private static readonly HistoryEntry s_probe = new() { Id = "", Operation = OperationName.Monitor };

    /// <summary>Returns the results. Those of a batch have no agent and no digest, and must not be applied.</summary>
    public static IEnumerable<CibChange.RecordResult> Of(CibChange change) => change switch
    {
        CibChange.RecordResult result => [result],
        CibChange.RecordNotRunning batch => batch.Probes.Select(probe => new CibChange.RecordResult(
            batch.Node, probe.ResourceId, s_unknownAgent,
            probe.Complete(s_probe with { TransitionKey = probe.Key }, batch.At), Failure: null, batch.At)),
        _ => [],
    };

    /// <summary>True if the change only begins or ends operations.</summary>
    public static bool IsIntentOrResult(CibChange change) =>
        change is CibChange.RecordIntent or CibChange.RecordResult or CibChange.RecordNotRunning;
}
