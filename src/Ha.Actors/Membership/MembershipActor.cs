using Akka.Actor;
using Ha.Actors.Replication;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Membership;

/// <summary>The node list of an engine that takes its members from the log.</summary>
public interface IEngineMembers
{
    /// <summary>The list that the engine uses; null while the engine is not running.</summary>
    MemberList? Members { get; }

    /// <summary>This node's public key; empty if it has none.</summary>
    string PublicKey => "";

    /// <summary>The time after which the engine reports a peer without heartbeats as silent.</summary>
    TimeSpan SuspectAfter { get; }

    /// <summary>Makes the engine store and use a committed list, unless it has a later revision. Never
    /// blocks.</summary>
    void Adopt(MemberList committed);

    /// <summary>Makes the engine store and use the cluster option <c>lost-after</c>. With null, it keeps its current
    /// value. Never blocks.</summary>
    void UseLostAfter(TimeSpan? lostAfter)
    {
    }
}

/// <summary>Passes the committed member list to this node's engine, and proposes the changes of
/// <see cref="MembershipRules"/> and <see cref="AbsentWitnessRules"/>.</summary>
/// <remarks>
/// <para>The coordinator proposes at once. Other members propose a change that is still due after a delay, because the
/// coordinator may run an older release. Every change is conditional, so it takes effect only once.</para>
/// <para>A change is restricted to the epoch in which it was decided, because it depends on who is present.</para>
/// <para>Only a member of an active epoch passes its list on. The log of any other node may be out of date or belong to
/// an earlier cluster.</para>
/// </remarks>
public sealed class MembershipActor(IActorRef replica, IEngineMembers engine, string incarnation)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan s_delay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    private ReplicaView? _view;
    private bool _isProposing;
    private bool _isWaiting;
    private long _requests;
    /// <summary>The epoch in which the grace of an absent witness runs; null if none does.</summary>
    private long? _graceEpoch;
    /// <summary>The epoch in which that grace has ended, until no change follows from that.</summary>
    private long? _overdueEpoch;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => replica.Tell(new ReplicaMessage.Subscribe());

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ReplicaEvent.StateChanged changed:
                // Operations and conditions are most of the log and cannot affect the members.
                var isRelevant = changed.Changes.IsEmpty || changed.Changes.Any(committed =>
                    !OperationResults.IsIntentOrResult(committed.Change) && !ConditionRecord.IsSetBy(committed.Change));
                _view = changed.View;
                if (isRelevant)
                {
                    Reconcile(isDue: false);
                }

                break;
            case ChangeAnswer answer:
                _isProposing = false;
                if (answer.Outcome is ChangeOutcome.Ok)
                {
                    Reconcile(isDue: false);
                }
                else
                {
                    Wait();
                }

                break;
            case DelayElapsed:
                _isWaiting = false;
                Reconcile(isDue: true);
                break;
            case GraceElapsed grace:
                (_graceEpoch, _overdueEpoch) = (null, grace.Epoch);
                Reconcile(isDue: false);
                break;
            case ReplicaEvent.NeedsFencing:
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void Reconcile(bool isDue)
    {
        if (_view is not { Epoch: EpochState.Active epoch } view || engine.Members is not { } used)
        {
            return;
        }

        engine.UseLostAfter(LostAfterOption.Of(view.Cib.Configuration));
        var list = MemberList.Of(view.Cib.Configuration);
        if (list is not null
            && (list.Revision > used.Revision || (list.Revision == used.Revision && !list.HasSameNodes(used))))
        {
            engine.Adopt(list);
        }

        if (_isProposing || _isWaiting)
        {
            return;
        }

        var own = NodeKeyRules.Announcement(view.Cib, list, view.Self, engine.PublicKey);
        var change = own ?? (view.IsRestricted
            ? null : MembershipRules.Next(view.Cib, used, epoch.Members) ?? ForAbsentWitness(view, epoch));
        if (change is null)
        {
            return;
        }

        if (own is null && !isDue && !view.IsCoordinator)
        {
            Wait();
            return;
        }

        _isProposing = true;
        replica.Tell(new ReplicaMessage.Propose($"{incarnation}-m{_requests++}", view.Self, change, s_deadline)
        {
            OnlyInEpoch = epoch.Number,
        });
    }

    // The rules run the scheduler, so they are asked only at the end of each grace.
    private CibChange? ForAbsentWitness(ReplicaView view, EpochState.Active epoch)
    {
        if (_overdueEpoch == epoch.Number
            && AbsentWitnessRules.Next(view, epoch.Members, view.Seconds(Context.Now, Context.WallClock)) is { } change)
        {
            return change;
        }

        _overdueEpoch = null;
        if (_graceEpoch != epoch.Number
            && AbsentWitnessRules.AbsentVoter(view.Cib.Configuration, epoch.Members) is not null)
        {
            _graceEpoch = epoch.Number;
            Timers.After("grace", new GraceElapsed(epoch.Number), AbsentWitnessRules.Grace);
        }

        return null;
    }

    private void Wait()
    {
        _isWaiting = true;
        Timers.After("delay", new DelayElapsed(), s_delay);
    }

    private sealed record DelayElapsed;

    private sealed record GraceElapsed(long Epoch);
}
