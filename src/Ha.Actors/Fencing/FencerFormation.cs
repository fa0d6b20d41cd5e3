using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Fencing;

// The part of the fencer that runs without an active epoch, when half of the votes must fence the other half.
public sealed partial class FencerActor
{
    private static readonly TimeSpan s_formationRetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>For each node that this daemon has fenced, the log epoch in which the fencing began.</summary>
    private readonly Dictionary<string, long> _fencedInEpoch = new(StringComparer.Ordinal);

    /// <summary>The nodes that must be fenced before an epoch can form, and whose fencing has not started.</summary>
    private ValueList<string> _needed = [];

    private UnloggedFencing _unlogged = UnloggedFencing.None;

    private void OnFencingNeeded(ReplicaEvent.NeedsFencing needs)
    {
        (_view, _needed) = (needs.View, needs.Nodes);

        // Another node of this half has fenced these targets meanwhile.
        DropFormationJobs(work => work.IsBackup && !_needed.Contains(work.Target) && !_busy.ContainsKey(work.Target));
        BeginFormationFencing();
    }

    private void BeginFormationFencing()
    {
        foreach (var node in _needed)
        {
            BeginForEpoch(node);
        }
    }

    private void BeginForEpoch(string target)
    {
        // A worker leaves this to the voters, which decide the fence race between themselves.
        if (_jobs.ContainsKey(target) || _busy.ContainsKey(target) || _view is not { } view
            || Witnesses.Contains(view.Cib.Configuration, _self)
            || view.Cib.Configuration.Nodes.Any(node => node.Name == _self && node.Votes == 0))
        {
            return;
        }

        _needed = _needed.Where(node => node != target).ToValueList();
        if (IsLostByLateHit(view, target))
        {
            _fencedInEpoch[target] = view.LogEpoch;
            _notBefore.Remove(target);
        }

        if (_fencedInEpoch.TryGetValue(target, out var epoch) && epoch == view.LogEpoch)
        {
            ConfirmBasis(target);
            return;
        }

        var record = view.Cib.Status.Fencing.FirstOrDefault(known => known.Target == target
            && known is { State: FencingState.Pending, Action: not "on" }) ?? new FencingRecord
            {
                Id = $"{_incarnation}-e{_requests++}",
                Target = target,
                Action = ActionOf(view.Cib.Configuration),
                Reason = "the node is unreachable, and the cluster cannot manage resources until it is fenced",
                Origin = _self,
                RequestedAt = Now,
            };
        record = record with { Executor = _self };
        _log.Warning($"Fencing {target} ({record.Action}): {record.Reason}");
        SetUnlogged(_unlogged.With(record));
        var id = $"epoch-{_requests++}";
        var configured = FencingFacts.PriorityDelay(view.Cib, view.LinkMembers, target, Now);
        var backupDelay = FenceRaceRules.BackupDelay(view, target);
        var offBy = view.SilenceOf(target).ReportedOffBy;
        var raceDelay = offBy.Length > 0 ? TimeSpan.Zero : FenceRaceRules.Delay(view, target, ports.HasCarrier());
        Start(
            new FencingJob(id, record, IsForEpoch: true, PlanForEpoch(view.Cib, target, record.Action, offBy))
            {
                WasAbsent = !view.LinkMembers.Contains(target),
                IsInRace = configured is null && backupDelay == TimeSpan.Zero,
                IsBackup = backupDelay > TimeSpan.Zero,
                RaceBegan = Now,
            },
            (configured ?? raceDelay) + backupDelay);
        OnPowerMessage(new PowerQuestion(target, id));
    }

    private static string ActionOf(Configuration configuration) =>
        (configuration.Property("fencing-action") ?? configuration.Property("stonith-action")) is "off" or "poweroff"
            ? "off" : "reboot";

    private void RetryForEpoch(FencingJob failed)
    {
        var turn = FenceRaceRules.RetryDelay(_view!, failed.Target, failed.RaceBegan, Now);
        var again = failed with
        {
            IsInRace = turn is not null,
            Id = $"epoch-{_requests++}",
            Progress = PlanForEpoch(_view!.Cib, failed.Target, failed.Record.Action),
            LogEpoch = _view.LogEpoch,
        };
        _jobs[again.Target] = again;
        After(turn ?? s_formationRetryInterval, new StartJob(again.Target, again.Id));
        After(s_formationRetryInterval, new PowerQuestion(again.Target, again.Id));
    }

    private void ConfirmBasis(string target)
    {
        _needed = _needed.Where(node => node != target).ToValueList();
        replica.Tell(new ReplicaMessage.FenceBasisConfirmed(target) { LogEpoch = _fencedInEpoch[target] });
    }

    // Drops the jobs that were started to form an epoch.
    private void EndFormationFencing()
    {
        _needed = [];
        DropFormationJobs(_ => true);
    }

    // A peer whose daemon has reconnected will be in the next epoch, which can take a moment to form. If it stays
    // silent or is lost again, the replica requests its fencing again.
    private void SpareReturnedPeers(ReplicaView view) =>
        DropFormationJobs(work => work.WasAbsent && view.LinkMembers.Contains(work.Target));

    private void DropFormationJobs(Func<FencingJob, bool> isDropped)
    {
        foreach (var (target, work) in _jobs.Where(pair => pair.Value.IsForEpoch && isDropped(pair.Value)).ToList())
        {
            _log.Info($"Fencing of {target} was canceled because the membership changed. If {target} still needs to be fenced, the cluster requests its fencing again.");
            Cancel(work);
            SetUnlogged(_unlogged.WithoutPending(work.Record.Id));
        }
    }

    // Records a result that cannot be committed now. A failure is reported at once, but only the first of a series.
    private void KeepUnlogged(FencingJob work, FencingState state, string device, string error)
    {
        var record = work.Record with { State = state, Device = device, Error = error, CompletedAt = Now };
        if (state == FencingState.Failed && !_unlogged.HasFailed(record.Id))
        {
            ReportUnlogged(record);
        }

        SetUnlogged(_unlogged.With(record));
        if (_view is { IsActive: true } view)
        {
            LogUnloggedFencing(view);
        }
    }

    // Adds successful fencing to the log, as a request that BeginPending then completes. That is safe only while the
    // CIB already shows the target as cleanly down. A target that has rejoined since may be running resources.
    private void LogUnloggedFencing(ReplicaView view)
    {
        if (_unlogged.Records.IsEmpty || view.Epoch is not EpochState.Active active)
        {
            return;
        }

        var (next, due) = _unlogged.InEpoch(view.Cib);
        SetUnlogged(next);
        foreach (var record in due)
        {
            if (view.Cib.Status.Find(record.Target) is not { IsMember: false, Expected: "down" })
            {
                ReportUnlogged(record);
                continue;
            }

            var request = new CibChange.RequestFencing(record with { Device = "" });
            replica.Tell(new ReplicaMessage.Propose($"{_incarnation}-f{_requests++}", _self, request, s_changeDeadline)
            {
                OnlyInEpoch = active.Number,
            });
        }
    }

    // A target that reboots quickly can rejoin, and so cancel the request, before the result is committed. The log then
    // lacks a fencing that did happen.
    private void KeepOvertakenResult(Cib cib, CibChange.RecordFencing result)
    {
        if (result.State == FencingState.Succeeded
            && cib.Status.Fencing.FirstOrDefault(
                known => known.Id == result.RequestId) is { State: FencingState.Failed } canceled)
        {
            var record = canceled with { State = result.State, Device = result.Device, Error = "", CompletedAt = result.At };
            SetUnlogged(_unlogged.With(record));
            ReportUnlogged(record);
            AddLateResult(new LateFencing(record.Id, record.Target, false, result.At, result.Device), TimeSpan.Zero);
        }
    }

    private void OnLateRequestAnswered(string id, ChangeOutcome outcome)
    {
        if (outcome is not ChangeOutcome.Ok && _unlogged.Records.FirstOrDefault(known => known.Id == id) is { } record)
        {
            ReportUnlogged(record);
        }
    }

    private void ReportUnlogged(FencingRecord record) =>
        ports.Watcher.Tell(new ReplicaEvent.Observed(new LocalEvent.FencingEnded(record)));

    private void SetUnlogged(UnloggedFencing next)
    {
        if (next.Records != _unlogged.Records)
        {
            replica.Tell(new ReplicaMessage.SetUnloggedFencing(next.Records));
        }

        _unlogged = next;
    }

    private FencingProgress PlanForEpoch(Cib cib, string target, string action, string offBy = "") =>
        FencingMachine.PlanForEpoch(
            cib.Configuration, target, action, FencingFacts.ForbiddenDevices(cib, _self, Now), offBy);

    // Explains a job's delay for the journal.
    private string DelayReason(ReplicaView view, FencingJob work) =>
        work.WaitedForBoot ? "because that node was already fenced a moment ago and may still be booting"
        : work.IsBackup ? "because another node fences it first. This node takes over if that fails"
        : !work.IsInRace ? "because of priority-fencing-delay"
        : FenceRaceRules.Loses(view.Cib, _self, work.Target)
            ? "so that the two nodes do not fence each other at the same time. The node that runs more resources (in a tie, the one whose name sorts first) may fence first, and that is the other node"
        : "to avoid a fence race, because this node's network links are down, so the fault is probably on this node";
}
