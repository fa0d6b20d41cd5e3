using Akka.Actor;
using Akka.Event;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Runs <see cref="ReplicaMachine"/> and performs its effects: network sends, disk writes, timers and replies.
/// Other actors see only decoded changes and the CIB, never protocol messages.</summary>
/// <remarks>
/// <para>Disk writes run one at a time, in the order in which the state machine issued them. A promise or
/// acknowledgment relies on all earlier writes being durable.</para>
/// <para>After a failed or overdue write, all queued writes are dropped and nothing is written until the log has been
/// reopened and verified. The contents of a file are unknown after a failed fsync.</para>
/// <para>Only one reopen runs at a time. A second one could return older disk contents and undo a promise made after
/// the first.</para>
/// <para>The connection to the engine is opened only after the first attempt to read the log, so the node never votes
/// without its earlier promises.</para>
/// <para>Subscribers receive every committed change in log order, except changes that a snapshot replaces. They are
/// notified before the client gets its answer, so the client can read its own change.</para>
/// <para>The actor regularly sends itself a message through the engine, and leaves the epoch if its own messages stop
/// coming back. A hung corosync reports no error, and the node would otherwise consider itself active
/// indefinitely.</para>
/// <para>Malformed messages are dropped and counted. They never change the state.</para>
/// </remarks>
public sealed partial class ReplicaActor(NodePorts ports) : UntypedActor, IWithTimers
{
    /// <summary>The maximum number of this node's message parts that are sent but not yet delivered back. The limit
    /// keeps a large transfer from delaying other nodes' messages.</summary>
    private const int SendWindow = 32;

    private static readonly TimeSpan s_reopenInterval = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PartCollector _parts = new();
    private readonly QuorumHeartbeat _heartbeats = new();
    /// <summary>Writes that have not started yet, in the order of issue. They are dropped after a failed
    /// write.</summary>
    private readonly Queue<StoreWrite> _writes = new();
    private readonly Queue<byte[]> _unsent = new();
    /// <summary>The clients that wait for each request ID. Invariant: each gets at most one answer.</summary>
    private readonly Dictionary<string, List<(IActorRef Asker, ReplicaMessage.Propose Asked)>> _clients =
        new(StringComparer.Ordinal);
    private readonly List<IActorRef> _subscribers = [];
    private readonly List<IActorRef> _planAheadSubscribers = [];
    /// <summary>The state of the replication protocol; null until the first attempt to open the log has
    /// finished.</summary>
    private ReplicaState? _state;
    private ReplicaConfig _config = ports.Config;
    private TimeSpan _tickAt;
    /// <summary>True from a storage failure until the log has been reopened. Invariant: no write starts while this is
    /// true.</summary>
    private bool _isReopening;
    private bool _isRetrying;
    /// <summary>The time since which the engine has been refusing sends; null if it accepted the last one.</summary>
    private TimeSpan? _refusedSince;
    private bool _hasLoggedDrop;
    private uint _messageNumber;
    /// <summary>The number of message parts that this node has sent and the engine has not delivered back yet.
    /// Invariant: it is between 0 and <see cref="SendWindow"/>.</summary>
    private int _inFlight;
    private TimeSpan _echoedAt;
    /// <summary>The time when the engine last delivered one of this node's own messages or reported a membership
    /// change.</summary>
    private TimeSpan _selfDeliveredAt;

    /// <summary>The number of received messages that were dropped as malformed.</summary>
    public long DroppedMessages { get; private set; }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => Context.Run(
        () => ports.Store.Open(ports.End),
        opening => new Internal.Opened(opening),
        fault => new Internal.Opened(new LogOpening.Unusable(fault.Message)));

    /// <inheritdoc/>
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Internal.Opened opened:
                Begin(opened.Opening);
                break;
            case Internal.Reopen:
                Reopen();
                break;
            case Internal.Reopened reopened:
                OnReopened(reopened.Opening);
                break;
            case ReplicaMessage.Subscribe subscribe:
                Subscribe(subscribe);
                break;
            case ReplicaMessage.Planned:
                Batch.Release();
                Timers.Cancel("bundle");
                break;
            case ReplicaMessage.Propose propose:
                Propose(propose);
                break;
            case ReplicaMessage.FenceBasisConfirmed confirmed:
                Step(new ReplicaInput.FenceBasisConfirmed(
                    confirmed.Node, confirmed.LogEpoch, confirmed.IsManual, confirmed.IsAssumed));
                break;
            case ReplicaMessage.ClaimEnded ended:
                OnClaimEnded(ended);
                break;
            case ReplicaMessage.SetUnloggedFencing or LinkEvent.ProblemsChanged or LinkEvent.SilencesChanged:
                Observe(message);
                break;
            case ReplicaMessage.SendDirect or ReplicaMessage.SendHeartbeat or Internal.AckHeartbeats:
                SendBestEffort(message);
                break;
            case KeptOut refused:
                OnEngine(new LinkEvent.Lost(refused.Reason));
                break;
            case LinkEvent when _isKeptOut:
                break;
            case LinkEvent.Delivered delivered:
                Deliver(delivered);
                break;
            case LinkEvent happened:
                OnEngine(happened);
                break;
            case Internal.Written written:
                OnWriteEnded(new ReplicaInput.Stored(written.Write));
                break;
            case Internal.WriteFailed failed:
                OnWriteEnded(new ReplicaInput.StoreFailed(failed.Reason));
                break;
            case Internal.WriteDue:
                WriteNext();
                break;
            case Internal.Tick:
                OnTick();
                break;
            case Internal.Retry:
                _isRetrying = false;
                SendUnsent();
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    private void OnTick()
    {
        SendEchoAndCheck();
        CheckDisk();
        if (_state is { } state
            && (ReplicaMachine.HasPendingWork(state) || state.Log.IssuedIndex < state.Log.LastIndex))
        {
            Step(new ReplicaInput.TimePassed());
        }

        if (_state is { Phase: not ReplicaPhase.Working { Start: not null } }
            && (_outage.Members.Count > 0 || _state.Log.Cib.Revision > 0))
        {
            ReportOutage(ViewOf(_state));
        }
        else if (!_reported.Open.IsEmpty && _state is not null)
        {
            ReportPeerProblems(ViewOf(_state));
        }

        TickAfter(_config.EchoInterval);
        TickSoon();
    }

    private void Subscribe(ReplicaMessage.Subscribe subscribe)
    {
        _subscribers.Add(Sender);
        if (subscribe.PlansAhead)
        {
            _planAheadSubscribers.Add(Sender);
        }

        if (_state is not null)
        {
            Sender.Tell(new ReplicaEvent.StateChanged(ViewOf(_state), []));
        }
    }

    private void Begin(LogOpening opening)
    {
        var (log, damage) = ReplicaLog.Read(opening);
        if (damage.Length > 0 && opening is not LogOpening.Unusable)
        {
            // An unusable file need not be damaged. StoreFailed reports it below.
            _log.Warning($"The cluster state (CIB) on this node's disk is damaged ({damage}). The node does not count toward quorum until it has received an intact CIB from another node, which happens automatically.");
        }

        _state = ReplicaMachine.Start(log, damage, Context.Now);
        InheritEpoch();
        if (opening is LogOpening.Unusable unusable)
        {
            Step(new ReplicaInput.StoreFailed(unusable.Reason));
            ReopenSoon();
        }

        var self = Context.Self;
        ports.Link.Start(happened => self.Tell(happened, ActorRefs.NoSender));
        TickAfter(_config.EchoInterval);
        TickSoon();
        var past = _state.Log.Committed().ToValueList();
        if (!past.IsEmpty)
        {
            ports.Watcher.Tell(new ReplicaEvent.LogReplayed(_state.Log.SnapshotCib, ViewOf(_state), past));
        }

        Publish([]);
    }

    private void TickAfter(TimeSpan delay)
    {
        _tickAt = Context.Now + delay;
        Timers.After("tick", new Internal.Tick(), delay);
    }

    // Switches to the short tick interval while a formation or proposal is pending. An idle replica ticks only at the
    // echo interval.
    private void TickSoon()
    {
        if (Timers.IsTimerActive("tick") && _tickAt > Context.Now + ReplicaMachine.TickInterval
            && ReplicaMachine.HasPendingWork(_state!))
        {
            TickAfter(ReplicaMachine.TickInterval);
        }
    }

    // Schedules a reopen of the log unless one is pending. A second, overlapping reopen could return outdated disk
    // contents and undo an epoch promise made after the first. No writes run during a reopen, so its result is still
    // current when it is processed.
    private void ReopenSoon()
    {
        _writes.Clear();
        if (!_isReopening)
        {
            _isReopening = true;
            Timers.After("reopen", new Internal.Reopen(), s_reopenInterval);
        }
    }

    private void Reopen() => Context.Run(
        () => ports.Store.Open(ports.End),
        opening => new Internal.Reopened(opening),
        fault => new Internal.Reopened(new LogOpening.Unusable(fault.Message)));

    private void OnReopened(LogOpening opening)
    {
        Must.Hold(_isReopening && _writing is null);
        if (opening is LogOpening.Unusable)
        {
            _writes.Clear();
            Timers.After("reopen", new Internal.Reopen(), s_reopenInterval);
            return;
        }

        _isReopening = false;
        _writes.Clear();
        var (log, damage) = ReplicaLog.Read(opening);
        Step(new ReplicaInput.Reopened(log, damage));
    }

    private void OnEngine(LinkEvent linkEvent)
    {
        if (linkEvent is LinkEvent.MembersChanged changed)
        {
            _parts.RetainSenders(changed.Members);
        }

        _config = ports.Config.ScaledTo(ports.Link.DetectionTime, _state?.Nodes.Count ?? 0) with
        {
            Keys = ports.Keys,
            UsesCorosync = ports.Link.IsCorosync,
        };
        _silences = linkEvent is LinkEvent.Lost ? [] : _silences;

        // Messages that were in flight during a membership change may never be delivered back, so reset the send
        // window.
        if (linkEvent is LinkEvent.MembersChanged or LinkEvent.RingChanged or LinkEvent.Lost or LinkEvent.Connected)
        {
            _inFlight = 0;
            _selfDeliveredAt = Context.Now;
            _echoedAt = Context.Now;
        }

        Step(new ReplicaInput.Engine(linkEvent));
        SendUnsent();
    }

    private void Propose(ReplicaMessage.Propose propose)
    {
        if (_state is null)
        {
            Answer(Sender, propose, new ChangeOutcome.Fail("the ha daemon is still starting; try again in a few seconds"));
            return;
        }

        if (RoleChecks.IsRestricted(_state, _state.Local?.NodeId ?? 0)
            && !WitnessRules.MayPropose(_config.Self, propose.Change))
        {
            Answer(Sender, propose, new ChangeOutcome.Fail(WitnessRules.NotPermitted(_config.Self)));
            return;
        }

        var change = CibCodec.Encode(propose.Change);
        if (change.Length > CibCodec.MaxChangeBytes)
        {
            Answer(Sender, propose, new ChangeOutcome.Fail(
                $"the requested change to the cluster state (CIB) is too large ({change.Length} bytes, limit {CibCodec.MaxChangeBytes})"));
            return;
        }

        if (!_clients.TryGetValue(propose.RequestId, out var askers))
        {
            _clients.Add(propose.RequestId, askers = []);
        }

        askers.Add((Sender, propose));
        Step(new ReplicaInput.Propose(propose.RequestId, propose.Principal, change, Context.Now + propose.Deadline)
        {
            OnlyInEpoch = propose.OnlyInEpoch,
            IsOwnLeave = propose.Change is CibChange.LeaveNode leave && leave.Node == _config.Self,
            EndsMaintenance = MaintenanceRules.IsResume(propose.Change),
            NeedsProof = UnfencedPairRules.NeedsProof(propose.Change, isFromDaemon: propose.Principal == _config.Self),
        });
    }

    private void Deliver(LinkEvent.Delivered delivered)
    {
        TrackSelfDelivery(delivered.Sender);
        _peerHeardAt = delivered.Sender.NodeId == _state?.Local?.NodeId ? _peerHeardAt : Context.Now;
        var error = _parts.Add(delivered.Sender, delivered.Message, out var whole);
        ClusterMessage? message = null;
        if (error.Length == 0 && (whole is null || ClusterMessageCodec.TryDecode(
            delivered.Message, whole.Value, out message, out error)))
        {
            Dispatch(delivered.Sender, message, MessageParts.IsFollowed(delivered.Message.Span));

            SendUnsent();
            return;
        }

        DroppedMessages++;
        if (!_hasLoggedDrop)
        {
            _hasLoggedDrop = true;
            _log.Warning($"Dropped an invalid message from node ID {delivered.Sender.NodeId} ({error}). Further invalid messages are not logged. Check the network, and run 'ha version' to compare the nodes' versions.");
        }
    }

    private void Dispatch(LinkMember sender, ClusterMessage? message, bool isFollowed)
    {
        switch (Admits(sender, message) ? message : null)
        {
            case ClusterMessage.DirectMessage direct:
                OnDirectMessage(direct, sender.NodeId);
                break;
            case ClusterMessage.Heartbeat heartbeat when _heartbeats.OnHeartbeat(_state, sender.NodeId, heartbeat):
                Timers.After("answer", new Internal.AckHeartbeats(), QuorumHeartbeat.AckDelay);
                break;
            case null or ClusterMessage.Echo or ClusterMessage.Heartbeat:
                break;
            case ClusterMessage.HeartbeatAck ack:
                _heartbeats.OnAck(_state, sender.NodeId, ack);
                break;
            case var other:
                Step(new ReplicaInput.Received(sender, other, isFollowed));
                break;
        }
    }

    private void OnDirectMessage(ClusterMessage.DirectMessage direct, uint from)
    {
        if (direct.To == _config.Self && _state is { } state && !RoleChecks.IsRestricted(state, from))
        {
            ports.Watcher.Tell(new ReplicaEvent.DirectMessageReceived(state.NameOf(from), direct.Content));
        }
    }

    private void Step(ReplicaInput input)
    {
        if (_state is null)
        {
            return;
        }

        var before = _state;
        (_state, var effects) = ReplicaMachine.Step(_config, _state, input, Context.Now);
        TickSoon();
        UpdateMark();
        foreach (var effect in effects)
        {
            ApplyEffect(effect);
        }

        ReportDisks(before, _state);
    }

    private void ApplyEffect(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send:
                SendIfAdmitted(send.Message);
                break;
            case ReplicaEffect.Write write:
                _writes.Enqueue(write.Target);
                WriteNext();
                break;
            case ReplicaEffect.Answer answer:
                if (_clients.Remove(answer.RequestId, out var askers))
                {
                    askers.ForEach(one => Answer(one.Asker, one.Asked, answer.Outcome));
                }

                break;
            case ReplicaEffect.PublishState publish:
                Publish(publish.Changes);
                break;
            case ReplicaEffect.PlanAhead planAhead:
                PlanAhead(planAhead);
                break;
            case ReplicaEffect.NeedsFencing needs:
                _subscribers.ForEach(target => target.Tell(new ReplicaEvent.NeedsFencing(ViewOf(_state!),
                    needs.Nodes)));
                break;
            case ReplicaEffect.LogMessage note:
                _log.Log(note.Level, null, note.Text);
                break;
            default:
                throw new InvalidOperationException($"Unknown replica effect {effect.GetType().Name}.");
        }
    }

    private static void Answer(IActorRef asker, ReplicaMessage.Propose asked, ChangeOutcome outcome) =>
        asker.Tell(new ChangeAnswer(asked, outcome));

    private void Publish(ValueList<CommittedChange> changes)
    {
        var changed = new ReplicaEvent.StateChanged(ViewOf(_state!), changes);
        _subscribers.ForEach(target => target.Tell(changed));
        ReportOutage(changed.View);
    }

    private ReplicaView ViewOf(ReplicaState state) => WithClaim(state, new(
        _config.Self, state.Log.Cib, state.Epoch, state.Log.CommitIndex, LinkMembersOf(state))
    {
        IsKeptOut = _isKeptOut,
        Duplicates = _duplicates,
        Clock = state.Clock,
        EngineNodes = state.Nodes,
        DetectionTime = ports.Link.DetectionTime,
        LogEpoch = state.Log.Meta.LogEpoch,
        PeerProblems = _peerProblems,
        PeersToAskAbout = LastHostRules.PeersToAskAbout(state),
        AssumedOff = UnfencedPairRules.AssumptionOf(state),
        InheritsEpoch = state.InheritsEpoch,
        DiscardedLogs = state.DiscardedLogs,
        Unwritable = UnwritableOf(state),
        WritableSince = state.WritableSince,
        Silences = _silences,
        UnloggedFencing = _unloggedFencing,
        HostAppearedAt = state.HostAppearedAt,
        HostLostAt = state.HostLostAt,
        Hosts = state.Quorum?.Nodes.Select(state.NameOf).ToValueList() ?? [],
        ClusterId = state.Log.Meta.ClusterId,
    });

    private closed record Internal
    {
        public sealed record Opened(LogOpening Opening) : Internal;

        public sealed record Reopen : Internal;

        public sealed record Reopened(LogOpening Opening) : Internal;

        public sealed record Written(StoreWrite Write) : Internal;

        public sealed record WriteFailed(string Reason) : Internal;

        public sealed record WriteDue : Internal;

        public sealed record Tick : Internal;

        public sealed record Retry : Internal;

        public sealed record AckHeartbeats : Internal;
    }
}
