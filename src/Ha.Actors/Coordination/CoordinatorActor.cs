using Akka.Actor;
using Akka.Event;
using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.Actors.Transition;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Actors.Coordination;

/// <summary>Plans whenever the committed state changes, while this node is the coordinator, and sets going what is
/// ready.
/// One batch of changes is under way at a time: the next plan sees what became of it.</summary>
public sealed class CoordinatorActor(IActorRef replica, string incarnation) : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_changeDeadline = TimeSpan.FromSeconds(10);

    /// <summary>From the end of a plan to the beginning of the next one at least: many results that come together, as
    /// those of the first looks at all resources do, are read by one plan.</summary>
    private static readonly TimeSpan s_rest = TimeSpan.FromMilliseconds(2);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ReplicaView? _view;
    private bool _isDirty;
    private int _underWay;
    private long _requests;
    private long _transition;
    private bool _isSettled;

    // All that is ready was begun: only what comes of it makes more ready, and not that it has begun.
    private bool _isWaiting;
    private NoticeMemory _notices = NoticeMemory.Empty;

    // The last entry that was planned for before it was committed.
    private (long Epoch, long Index) _foreseen;
    private bool _isWaitedFor;
    private long? _recheckAt;
    private TimeSpan _restsUntil;
    private bool _isResting;
    private (Cib Cib, long At, Plan Plan)? _planned;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe { Foresees = true });

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.Moved moved:
                _isDirty |= moved.View.Epoch != _view?.Epoch || moved.Changes.IsEmpty
                    || moved.Changes.Any(committed =>
                        (committed.Epoch, committed.Index) != _foreseen && IsNews(committed.Change, moved.View.Cib));
                _view = moved.View;
                break;
            case ReplicaEvent.Foreseen foreseen:
                _isWaitedFor = foreseen.IsWaitedFor;
                Foresee(foreseen);
                LetEntriesGo();
                return;
            case ChangeAnswer answered:
                _underWay--;
                if (answered.Outcome is ChangeOutcome.Fail fail)
                {
                    // What was to be told may not have been told.
                    _log.Debug($"a change was refused: {fail.Reason}");
                    _notices = NoticeMemory.Empty;
                }

                _isDirty |= !_isWaiting || answered.Outcome is not ChangeOutcome.Ok;
                break;
            case Tick:
                _isDirty |= _recheckAt is { } at && Now >= at;
                TickWhenDue();
                break;
            case Rested:
                _isResting = false;
                break;
            case ReplicaEvent.NeedsFencing:
                return;
            default:
                Unhandled(message);
                return;
        }

        Act();
    }

    // What is ready now was so before, and was begun, when all that happened is that it began, or that one of several
    // looks at a resource found nothing: whatever waits for that waits for the others, too.
    private bool IsNews(CibChange change, Cib cib) => change switch
    {
        CibChange.RecordIntent => !_isWaiting,
        CibChange.SetAttribute { Name: CibChange.AlertsTold } => false,
        CibChange.RecordResult result => _planned is not { Plan.Graph.HasLimits: false }
            || !CoordinatorMachine.IsOneLookOfSeveral(result, cib),
        _ => true,
    };

    private long Now => _view?.Seconds(Context.Now, Context.WallClock) ?? Context.WallClock.ToUnixTimeSeconds();

    private void Act()
    {
        if (_view is not { IsCoordinator: true })
        {
            _notices = NoticeMemory.Empty;
            _recheckAt = null;
        }

        if (!_isDirty || _underWay > 0 || _view is not { IsCoordinator: true } view)
        {
            return;
        }

        if (Context.Now < _restsUntil)
        {
            if (!_isResting)
            {
                _isResting = true;
                Timers.After("rest", new Rested(), _restsUntil - Context.Now);
            }

            return;
        }

        _isDirty = false;
        var (plan, notices) = (PlanOf(view.Cib, Now), _notices);
        CarryOut(view, plan, ChangesOf(view, plan, ref notices), notices, onlyIn: 0);
    }

    // What an operation's end, or a person's wish, makes ready is asked for before the disks have that. It stands
    // behind it in the log, in the same epoch or not at all: whoever has the one has the other.
    private void Foresee(ReplicaEvent.Foreseen foreseen)
    {
        if (_isDirty || _underWay > 0 || Context.Now < _restsUntil
            || !CoordinatorMachine.IsPlannedAhead(foreseen.Change)
            || _view is not { IsCoordinator: true, Epoch: EpochState.Active epoch } view
            || view.CommitIndex != foreseen.Index - 1)
        {
            return;
        }

        var applied = CibChanges.Apply(view.Cib, foreseen.Change);
        if (applied.IsRefused || !IsNews(foreseen.Change, applied.Cib))
        {
            return;
        }

        var next = view with { Cib = applied.Cib, CommitIndex = foreseen.Index };
        var (plan, notices) = (PlanOf(next.Cib, Now), _notices);
        var changes = ChangesOf(next, plan, ref notices);
        if (CoordinatorMachine.MayStandBehind(changes))
        {
            _foreseen = (epoch.Number, foreseen.Index);
            CarryOut(next, plan, changes, notices, epoch.Number);
        }
    }

    private ValueList<CibChange> ChangesOf(ReplicaView view, Plan plan, ref NoticeMemory notices) => TransitionMachine
        .Next(plan, view.Cib, $"T{TransitionNumber(view)}", view.CommitIndex, view.Self, Now, ref notices)
        .Concat(Reassignments(view))
        .Concat(CoordinatorMachine.EndedMoves(plan, view.Cib, Now))
        .ToValueList();

    private void CarryOut(
        ReplicaView view, Plan plan, ValueList<CibChange> changes, NoticeMemory notices, long onlyIn)
    {
        _notices = notices;
        _restsUntil = Context.Now + s_rest;
        _recheckAt = Earliest(plan.Graph.RecheckAt, plan.Graph.Actions
            .Where(action => action.Kind == ActionKind.Fence)
            .Select(action => FencingNodes.RetryAt(view.Cib, action.Node, Now))
            .Concat(CoordinatorMachine.MoveLimits(view.Cib, Now)));
        TickWhenDue();
        _isWaiting = changes is [CibChange.RecordIntent] && !plan.Graph.HasLimits && _notices.IsEmpty
            && !plan.Graph.Actions.Any(action => action.Task == "notify");
        foreach (var change in changes)
        {
            _underWay++;
            replica.Tell(new ReplicaMessage.Propose(
                $"{incarnation}-c{_requests++}", view.Self, change, s_changeDeadline)
            {
                OnlyIn = onlyIn,
            });
        }

        LetEntriesGo();
        Say(plan, view, changes.Count);
    }

    private void LetEntriesGo()
    {
        if (_isWaitedFor)
        {
            _isWaitedFor = false;
            replica.Tell(new ReplicaMessage.Planned());
        }
    }

    // Some things change by themselves: at that second, and not before, this node looks again.
    private void TickWhenDue()
    {
        if (_recheckAt is { } at)
        {
            Timers.After("tick", new Tick(), TimeSpan.FromSeconds(Math.Max(1, at - Now)));
        }
        else
        {
            Timers.Cancel("tick");
        }
    }

    private Plan PlanOf(Cib cib, long now)
    {
        var plan = _planned is { } known && CoordinatorMachine.StillHolds(known.Plan, known.At, now)
            && PolicyEngine.IsAlike(known.Cib, cib)
                ? known.Plan
                : PolicyEngine.Plan(cib, now, withReasons: false);
        _planned = (cib, now, plan);
        return plan;
    }

    private void Say(Plan plan, ReplicaView view, int changes)
    {
        var isSettled = plan.IsSettled && changes == 0;
        if (isSettled != _isSettled)
        {
            _isSettled = isSettled;
            if (isSettled)
            {
                _log.Info($"T{_transition} settled at {view.CommitIndex}");
            }
            else
            {
                foreach (var action in plan.Graph.Actions.Where(action => action.Kind != ActionKind.Pseudo))
                {
                    _log.Info(
                        $"T{_transition} plans {action.Key} on {action.Node}"
                        + (action.Reason.Length > 0 ? $": {action.Reason}" : ""));
                }
            }
        }
    }

    // One number for everything that is done until the cluster has settled again.
    private long TransitionNumber(ReplicaView view)
    {
        if (_isSettled || _transition == 0)
        {
            _transition = Math.Max(_transition + 1, view.CommitIndex);
        }

        return _transition;
    }

    // A request without a living executor (a person's, or one whose node is gone) gets one.
    private IEnumerable<CibChange> Reassignments(ReplicaView view) =>
        view.Cib.Status.Fencing
            .Where(record => record.State == FencingState.Pending
                && (record.Executor == record.Target
                    || view.Cib.Status.Find(record.Executor) is not { IsMember: true, IsProcessUp: true }))
            .Select(record => (record, executor: FencingNodes.For(view.Cib, record.Target, view.Self, Now)))
            .Where(pair => pair.executor != pair.record.Executor)
            .Select(pair => new CibChange.AssignFencing(pair.record.Id, pair.executor));

    private static long? Earliest(long? first, IEnumerable<long?> others)
    {
        var all = others.Append(first).OfType<long>().ToList();
        return all.Count == 0 ? null : all.Min();
    }

    private sealed record Tick;

    private sealed record Rested;
}
