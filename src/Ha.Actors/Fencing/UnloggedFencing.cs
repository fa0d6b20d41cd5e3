using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing;

/// <summary>The fencing that a daemon ran while no epoch was active, and that is therefore not in the log. Status shows
/// these records, and a success is added to the log once an epoch is active.</summary>
/// <param name="Records">The records, oldest first.</param>
/// <param name="Offered">The IDs of the successes that <see cref="InEpoch"/> has returned. Each is returned once: in a
/// later epoch, the target may have rejoined and failed again.</param>
public sealed record UnloggedFencing(ValueList<FencingRecord> Records, ValueList<string> Offered)
{
    private const int MaxRecords = 32;

    /// <summary>The state without any record.</summary>
    public static UnloggedFencing None { get; } = new([], []);

    /// <summary>Returns the state with a record added, or replaced if its ID is known.</summary>
    public UnloggedFencing With(FencingRecord record) => Keep(
        Records.Where(known => known.Id != record.Id).Append(record).TakeLast(MaxRecords));

    /// <summary>Returns the state without a request that was canceled before it had a result.</summary>
    public UnloggedFencing WithoutPending(string id) =>
        Keep(Records.Where(known => known.Id != id || known.State != FencingState.Pending));

    /// <summary>Returns true if the latest attempt of a request failed.</summary>
    public bool HasFailed(string id) => Records.Any(known => known.Id == id && known.State == FencingState.Failed);

    /// <summary>Returns the result of a request that succeeded, or null.</summary>
    public CibChange.RecordFencing? ResultOf(string id) =>
        Records.FirstOrDefault(known => known.Id == id && known.State == FencingState.Succeeded) is { } record
            ? new CibChange.RecordFencing(id, record.State, record.Device, "", record.CompletedAt) : null;

    /// <summary>Drops the records whose result is in the CIB, and returns the successes that the CIB does not
    /// have.</summary>
    public (UnloggedFencing Next, ValueList<FencingRecord> Due) InEpoch(Cib cib)
    {
        FencingRecord? Logged(FencingRecord record) =>
            cib.Status.Fencing.FirstOrDefault(known => known.Id == record.Id);
        var next = Keep(Records.Where(record => Logged(record) is null or { State: FencingState.Pending }
            || (record.State == FencingState.Succeeded && Logged(record)!.State == FencingState.Failed)));
        var due = next.Records
            .Where(record => record.State == FencingState.Succeeded && Logged(record) is null && !Offered.Contains(
                record.Id))
            .ToValueList();
        return (next with { Offered = next.Offered.AddRange(due.Select(record => record.Id)) }, due);
    }

    private UnloggedFencing Keep(IEnumerable<FencingRecord> records)
    {
        var kept = records.ToValueList();
        return new UnloggedFencing(kept, Offered.Where(id => kept.Any(record => record.Id == id)).ToValueList());
    }
}
