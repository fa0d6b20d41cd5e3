using Ha.InformationBase.Model;

namespace Ha.Actors.Execution;

/// <summary>An operation that waits for the previous operation on its resource.</summary>
/// <param name="Intent">The operation to run.</param>
/// <param name="Epoch">The epoch that was active when it was queued; 0 if there was none.</param>
internal sealed record QueuedOperation(OperationIntent Intent, long Epoch)
{
    /// <summary>True if the operation cannot start or promote anything, so it is safe without an active
    /// epoch.</summary>
    public bool IsHarmless =>
        Intent.Entry.Operation is OperationName.Stop or OperationName.Demote or OperationName.Monitor;

    /// <summary>Returns true if the operation may still begin in the given epoch.</summary>
    public bool MayRunIn(long epoch) => IsHarmless || Epoch == epoch;
}
