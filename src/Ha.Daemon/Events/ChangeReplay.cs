using Ha.Actors.Replication;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>Rebuilds the CIB from the history by applying recorded changes to a snapshot. A step
/// (<see cref="PastStep"/>) is one such record: a snapshot or a change.</summary>
internal sealed class ChangeReplay
{
    private long _next;

    /// <summary>The CIB after the last applied snapshot or change; null before the first snapshot.</summary>
    public Cib? Cib { get; private set; }

    /// <summary>The error if a recorded snapshot or change could not be decoded; otherwise empty.</summary>
    public string Error { get; private set; } = "";

    /// <summary>True if the record is a change that directly follows the last applied snapshot or change, with no
    /// gap.</summary>
    public bool IsNext(PastStep step) => Cib is not null && !step.IsWhole && step.Number == _next;

    /// <summary>Applies a history record. A snapshot is always loaded. A change is applied only if it directly follows
    /// the last applied record.</summary>
    /// <returns>The applied change; null for a snapshot or a skipped change.</returns>
    public CommittedChange? Play(PastStep step)
    {
        try
        {
            return step.IsWhole ? LoadSnapshot(step) : IsNext(step) ? ApplyChange(step) : null;
        }
        catch (InvalidDataException e)
        {
            Error = $"this node's event history is damaged: {e.Message}";
            return null;
        }
    }

    private CommittedChange? LoadSnapshot(PastStep step)
    {
        if (CibCodec.TryDecode(HistoryCompression.Decompress(step.Content), out Cib? whole, out var error))
        {
            (Cib, _next) = (whole, (step.Number + 1) / 2 * 2);
        }
        else
        {
            Error = $"cannot read the cluster state at the requested time from the event history: {error}";
        }

        return null;
    }

    private CommittedChange? ApplyChange(PastStep step)
    {
        if (!CibCodec.TryDecode(HistoryCompression.Decompress(step.Content), out CibChange? change, out var error))
        {
            Error = $"cannot reconstruct the cluster state at the requested time, because an entry in the event history is unreadable: {error}";
            return null;
        }

        (Cib, var refusal) = CibChanges.Apply(Cib!, change!);
        _next += 2;
        return new CommittedChange(0, step.Number / 2, "", "", change!, refusal);
    }
}
