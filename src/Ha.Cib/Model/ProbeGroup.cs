namespace Ha.InformationBase.Model;

/// <summary>What distinguishes a probe from the first one of its <see cref="ProbeGroup"/>.</summary>
/// <param name="Key">The probe's transition key.</param>
public sealed record SimilarProbe(string ResourceId, string Key, string? Digest, ValueMap<string> Parameters);

/// <summary>Probes on one node that have the same agent and settings, which the log then stores only once.</summary>
public sealed record ProbeGroup(OperationIntent First, ValueList<SimilarProbe> Others)
{
    /// <summary>Returns an intent with the same operations, in which the probes are grouped.</summary>
    public static CibChange.RecordIntent Compact(CibChange.RecordIntent intent)
    {
        if (intent.Operations.Count(IsPlainProbe) < 2)
        {
            return intent;
        }

        var groups = intent.Operations.Where(IsPlainProbe).GroupBy(probe => With(probe, new("", "", null, default)));
        return intent with
        {
            Operations = [.. intent.Operations.Where(operation => !IsPlainProbe(operation))],
            Probes = [.. groups.Select(group => new ProbeGroup(group.First(), [.. group.Skip(1).Select(Difference)]))],
        };
    }

    /// <summary>Returns the probes.</summary>
    public IEnumerable<OperationIntent> Operations() => Others.Select(other => With(First, other)).Prepend(First);

    // True if With restores the operation exactly.
    private static bool IsPlainProbe(OperationIntent operation) =>
        operation.Entry.IsProbe && With(operation, Difference(operation)) == operation;

    private static SimilarProbe Difference(OperationIntent probe) =>
        new(probe.ResourceId, probe.Id, probe.Entry.Digest, probe.Parameters);

    private static OperationIntent With(OperationIntent first, SimilarProbe other)
    {
        var key = other.ResourceId + "_monitor_0";
        return first with
        {
            ResourceId = other.ResourceId,
            Parameters = other.Parameters,
            Entry = first.Entry with { Id = key, OperationKey = key, TransitionKey = other.Key, Digest = other.Digest },
        };
    }
}
