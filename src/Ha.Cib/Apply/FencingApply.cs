using Ha.InformationBase.Model;

namespace Ha.InformationBase.Apply;

/// <summary>Applies fencing requests, their results and manual confirmations.</summary>
internal static class FencingApply
{
    public static ApplyResult Request(Cib cib, CibChange.RequestFencing request)
    {
        var pending = cib.Status.Fencing.FirstOrDefault(record =>
            record.Target == request.Record.Target && record.State == FencingState.Pending);
        if (pending is not null)
        {
            return CibChanges.Refuse(cib, $"fencing of {pending.Target} is already in progress (request {pending.Id})");
        }

        if (cib.Status.Fencing.Any(record => record.Id == request.Record.Id))
        {
            return CibChanges.Refuse(cib, $"fencing request {request.Record.Id} already exists");
        }

        // Reject a request that was planned from a stale state: the target may have rejoined, or its failure may have
        // been cleared.
        if (request.Seen.Length > 0
            && CibChanges.StateOf(cib, request.Record.Target).Standing != request.Seen)
        {
            return CibChanges.Refuse(
                cib, $"{request.Record.Target} has joined or left the cluster since its fencing was scheduled, so this outdated fencing request is dropped. The cluster decides again whether to fence the node");
        }

        return CibChanges.Done(cib, cib.Status with
        {
            Fencing = Bounded(cib.Status.Fencing.Add(request.Record with { State = FencingState.Pending })),
        });
    }

    public static ApplyResult Assign(Cib cib, CibChange.AssignFencing assign)
    {
        var index = PendingIndex(cib, assign.RequestId);
        return index < 0
            ? CibChanges.Refuse(cib, $"no pending fencing request {assign.RequestId}")
            : CibChanges.Done(cib, cib.Status with
            {
                Fencing = cib.Status.Fencing.SetItem(
                    index, cib.Status.Fencing[index] with { Executor = assign.Executor }),
            });
    }

    public static ApplyResult Record(Cib cib, CibChange.RecordFencing result)
    {
        var index = PendingIndex(cib, result.RequestId);
        if (index < 0)
        {
            return CibChanges.Refuse(cib, $"no pending fencing request {result.RequestId}");
        }

        var record = cib.Status.Fencing[index] with
        {
            State = result.State,
            Device = result.Device,
            Error = result.Error,
            CompletedAt = result.At,
        };
        var status = cib.Status with { Fencing = cib.Status.Fencing.SetItem(index, record) };
        return CibChanges.Done(
            cib, result.State == FencingState.Succeeded && record.Action != "on"
                ? MarkFenced(cib, status, record.Target) : status);
    }

    public static ApplyResult Confirm(Cib cib, CibChange.ConfirmOff confirm)
    {
        if (cib.Status.Find(confirm.Node) is { IsMember: true })
        {
            // The node may have rejoined while the confirmation was in flight. Accepting it would start the node's
            // resources a second time.
            return CibChanges.Refuse(
                cib, $"{confirm.Node} is still a member of the cluster, so it cannot be confirmed as powered off. If you have just powered it off, try again when 'ha status' shows it as unreachable");
        }

        var pending = cib.Status.Fencing.Select(record =>
            record.Target == confirm.Node && record.State == FencingState.Pending
                ? record with
                {
                    State = FencingState.Succeeded,
                    Device = $"confirmed by {confirm.Person}",
                    CompletedAt = confirm.At,
                }
                : record).ToValueList();
        var record = new FencingRecord
        {
            Id = $"confirm-{confirm.Node}-{confirm.At}",
            Target = confirm.Node,
            Action = "off",
            Reason = confirm.Reason.Length == 0 ? "a person vouches that it is off" : confirm.Reason,
            Origin = confirm.Person,
            Device = "a person",
            State = FencingState.Succeeded,
            RequestedAt = confirm.At,
            CompletedAt = confirm.At,
        };
        return CibChanges.Done(
            cib, MarkFenced(cib, cib.Status with { Fencing = Bounded(pending.Add(record)) }, confirm.Node));
    }

    private static Status MarkFenced(Cib cib, Status status, string node) =>
        status.With(MembershipApply.Fenced(CibChanges.StateOf(cib, node)));

    private static int PendingIndex(Cib cib, string requestId)
    {
        for (var index = 0; index < cib.Status.Fencing.Count; index++)
        {
            var record = cib.Status.Fencing[index];
            if (record.Id == requestId && record.State == FencingState.Pending)
            {
                return index;
            }
        }

        return -1;
    }

    private static ValueList<FencingRecord> Bounded(ValueList<FencingRecord> records) =>
        records.Count <= Status.FencingHistoryLimit
            ? records
            : records.Where((record, index) =>
                record.State == FencingState.Pending || index >= records.Count - Status.FencingHistoryLimit)
                    .ToValueList();
}
