using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Actors.Fencing.Fencer;

/// <summary>The fencer's steps for results that cannot be committed now; see <see cref="UnloggedFencing"/>.</summary>
internal static class UnloggedResults
{
    /// <summary>A failure is reported at once, but only the first of a series.</summary>
    public static void Keep(FencerStep step, FencingRecord request, CibChange.RecordFencing result)
    {
        var record = Completed(request, result);
        if (result.State == FencingState.Failed && !step.State.Unlogged.HasFailed(record.Id))
        {
            step.Effects.Add(new FencerEffect.ReportUnlogged(record));
        }

        Set(step, step.State.Unlogged.With(record));
        AddToLog(step);
    }

    public static void KeepOvertaken(FencerStep step, FencingRecord canceled, CibChange.RecordFencing success)
    {
        var record = Completed(canceled, success);
        Set(step, step.State.Unlogged.With(record));
        step.Effects.Add(new FencerEffect.ReportUnlogged(record));
        var report = new LateFencing(record.Id, record.Target, IsImminent: false, success.At, success.Device);
        CanceledJobs.AddLateResult(step, report, TimeSpan.Zero);
    }

    /// <summary>Proposes each success as a request, which <see cref="RequestedFencing"/> then completes.</summary>
    public static void AddToLog(FencerStep step)
    {
        if (step.State.Unlogged.Records.IsEmpty || step.View.Epoch is not EpochState.Active active)
        {
            return;
        }

        var (next, due) = step.State.Unlogged.InEpoch(step.Cib);
        Set(step, next);
        foreach (var record in due)
        {
            if (step.Cib.Status.Find(record.Target) is { IsMember: false, Expected: "down" })
            {
                step.Propose(new CibChange.RequestFencing(record with { Device = "" }), active);
            }
            else
            {
                step.Effects.Add(new FencerEffect.ReportUnlogged(record));
            }
        }
    }

    public static void OnNotLogged(FencerStep step, string id)
    {
        if (step.State.Unlogged.Records.FirstOrDefault(known => known.Id == id) is { } record)
        {
            step.Effects.Add(new FencerEffect.ReportUnlogged(record));
        }
    }

    public static void Set(FencerStep step, UnloggedFencing next)
    {
        if (next.Records != step.State.Unlogged.Records)
        {
            step.Send(new ReplicaMessage.SetUnloggedFencing(next.Records));
        }

        step.State = step.State with { Unlogged = next };
    }

    private static FencingRecord Completed(FencingRecord request, CibChange.RecordFencing result) =>
        request with { State = result.State, Device = result.Device, Error = result.Error, CompletedAt = result.At };
}
