using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Applies the results of probes that found their resources stopped.</summary>
internal static class ProbeApply
{
    /// <summary>Completes each probe as its own <see cref="CibChange.RecordResult"/> would. A probe that is no longer
    /// pending is ignored: it is a duplicate, or its history was cleaned up and the scheduler probes again.</summary>
    public static ApplyResult RecordNotRunning(Cib cib, CibChange.RecordNotRunning batch)
    {
        if (cib.Status.Find(batch.Node) is not { } state)
        {
            return CibChanges.Refuse(cib, $"the cluster has no status for node {batch.Node} (the node has possibly not joined yet)");
        }

        var index = HistoryIndex.Of(state);
        var histories = state.History.AsSpan().ToArray();
        var callId = index.LastCallId;
        foreach (var probe in batch.Probes)
        {
            var at = index.PositionOf(probe.ResourceId);
            if (at < 0 || PendingProbe(histories[at], probe.Key) is not { } pending)
            {
                continue;
            }

            callId = 1 + (callId ?? 0);
            var done = probe.Complete(pending, batch.At)
                with { Id = $"{probe.ResourceId}_last_0", CallId = callId.Value };
            var kept = histories[at].Entries.Where(entry => entry.Id != pending.Id && entry.Id != done.Id);
            histories[at] = histories[at] with { Entries = [.. kept, done] };
        }

        return CibChanges.Done(cib, cib.Status.With(index.With(state, new(histories), callId)));
    }

    private static HistoryEntry? PendingProbe(ResourceHistory history, string key) =>
        history.Entries.FirstOrDefault(entry =>
            entry is { Status: OperationStatus.Pending, IsProbe: true } && entry.TransitionKey == key);
}
