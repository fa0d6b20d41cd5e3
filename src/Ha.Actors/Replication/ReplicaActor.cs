using Akka.Actor;
using Akka.Event;
using Ha.Actors.Messaging;
using Ha.Actors.Runtime;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Carries out what <see cref="ReplicaMachine"/> decides: link, disk, timers, answers. Nothing past this actor
/// sees bytes.</summary>
public sealed partial class ReplicaActor(NodeHands hands) : UntypedActor, IWithTimers
{
    /// <summary>How many of its own messages a node has under way at most: few enough that a transfer does not hold up
    /// the messages of others.</summary>
    private const int SendWindow = 32;

    private static readonly TimeSpan s_reopenInterval = TimeSpan.FromSeconds(5);

    private readonly ReplicaConfig _config = hands.Config;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly PartCollector _parts = new();
    private readonly ContactDesk _contacts = new();
    private readonly Queue<StoreWrite> _writes = new();
    private readonly Queue<byte[]> _unsent = new();
    private readonly Dictionary<string, List<(IActorRef Asker, ReplicaMessage.Propose Asked)>> _askers =
        new(StringComparer.Ordinal);
    private readonly List<IActorRef> _subscribers = [];
    private readonly List<IActorRef> _foreseers = [];
    private ReplicaState? _state;
    private TimeSpan _tickAt;
    private bool _isWriting;
    private bool _isReopening;
    private bool _isRetrying;
    private TimeSpan? _refusedSince;
    private bool _wasBad;
    private uint _messageNumber;
    private int _underWay;
    private long _echo;
    private TimeSpan _echoedAt;
    private TimeSpan _heardAt;

    /// <summary>How many messages of strangers were dropped.</summary>
    public long DroppedMessages { get; private set; }

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc/>
    protected override void PreStart() => Context.Run(
        () => hands.Store.Open(hands.End),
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
                TakeUp(reopened.Opening);
                break;
            case ReplicaMessage.Subscribe subscribe:
                Subscribe(subscribe);
                break;
            case ReplicaMessage.Planned:
                Bundle.Release();
                Timers.Cancel("bundle");
                break;
            case ReplicaMessage.Propose propose:
                Propose(propose);
                break;
            case ReplicaMessage.FenceBasisConfirmed confirmed:
                Step(new ReplicaInput.FenceBasisConfirmed(confirmed.Node));
                break;
            case ReplicaMessage.Post or ReplicaMessage.Call or Internal.AnswerCalls:
                EnqueueBesideLog(message);
                break;
            case LinkEvent.Delivered delivered:
                Deliver(delivered);
                break;
            case LinkEvent happened:
                OnEngine(happened);
                break;
            case Internal.Written written:
                _isWriting = false;
                Step(new ReplicaInput.Stored(written.Write));
                WriteNext();
                break;
            case Internal.WriteFailed failed:
                _isWriting = false;
                _writes.Clear();
                Step(new ReplicaInput.StoreFailed(failed.Reason));
                ReopenSoon();
                break;
            case Internal.Tick:
                Echo();
                if (_state is { } state
                    && (ReplicaMachine.IsUnfinished(state) || state.Log.IssuedIndex < state.Log.LastIndex))
                {
                    Step(new ReplicaInput.TimePassed());
                }

                TickAfter(_config.EchoInterval);
                TickSoon();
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

    private void Subscribe(ReplicaMessage.Subscribe subscribe)
    {
        _subscribers.Add(Sender);
        if (subscribe.Foresees)
        {
            _foreseers.Add(Sender);
        }

        if (_state is not null)
        {
            Sender.Tell(new ReplicaEvent.Moved(ViewOf(_state), []));
        }
    }

    private void Begin(LogOpening opening)
    {
        var (log, damage) = ReplicaLog.Read(opening);
        if (damage.Length > 0)
        {
            _log.Warning($"the log is damaged: {damage}; this node gives no votes until it has a peer's log");
        }

        _state = ReplicaMachine.Start(log, damage, Context.Now);
        if (opening is LogOpening.Unusable unusable)
        {
            Step(new ReplicaInput.StoreFailed(unusable.Reason));
            ReopenSoon();
        }

        var self = Context.Self;
        hands.Link.Start(happened => self.Tell(happened, ActorRefs.NoSender));
        TickAfter(_config.EchoInterval);
        TickSoon();
        var past = _state.Log.Committed().ToValueList();
        if (!past.IsEmpty)
        {
            hands.Watcher.Tell(new ReplicaEvent.Remembered(_state.Log.SnapshotCib, ViewOf(_state), past));
        }

        Publish([]);
    }

    private void TickAfter(TimeSpan delay)
    {
        _tickAt = Context.Now + delay;
        Timers.After("tick", new Internal.Tick(), delay);
    }

    // Nobody has to look often while nothing is unfinished.
    private void TickSoon()
    {
        if (Timers.IsTimerActive("tick") && _tickAt > Context.Now + ReplicaMachine.TickInterval
            && ReplicaMachine.IsUnfinished(_state!))
        {
            TickAfter(ReplicaMachine.TickInterval);
        }
    }

    // One opening at a time: a second one would bring back what the disk had before the first one's promises. Nothing
    // is written meanwhile, so what an opening finds is what there is when it is taken up.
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
        () => hands.Store.Open(hands.End),
        opening => new Internal.Reopened(opening),
        fault => new Internal.Reopened(new LogOpening.Unusable(fault.Message)));

    private void TakeUp(LogOpening opening)
    {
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

    private void OnEngine(LinkEvent happened)
    {
        if (happened is LinkEvent.MembersChanged changed)
        {
            _parts.Keep(changed.Members);
        }

        // What was under way when the membership broke may never come back: it is not waited for.
        if (happened is LinkEvent.MembersChanged or LinkEvent.RingChanged or LinkEvent.Lost or LinkEvent.Connected)
        {
            _underWay = 0;
            _heardAt = Context.Now;
            _echoedAt = Context.Now;
        }

        Step(new ReplicaInput.Engine(happened));
        SendUnsent();
    }

    private void Propose(ReplicaMessage.Propose propose)
    {
        if (_state is null)
        {
            Answer(Sender, propose, new ChangeOutcome.Fail("the node is still reading its log"));
            return;
        }

        var change = CibCodec.Encode(propose.Change);
        if (change.Length > CibCodec.MaxChangeBytes)
        {
            Answer(Sender, propose, new ChangeOutcome.Fail(
                $"the change has {change.Length} bytes; at most {CibCodec.MaxChangeBytes} are taken"));
            return;
        }

        if (!_askers.TryGetValue(propose.RequestId, out var askers))
        {
            _askers.Add(propose.RequestId, askers = []);
        }

        askers.Add((Sender, propose));
        Step(new ReplicaInput.Propose(propose.RequestId, propose.Principal, change, Context.Now + propose.Deadline)
        {
            OnlyIn = propose.OnlyIn,
        });
    }

    private void Deliver(LinkEvent.Delivered delivered)
    {
        Heard(delivered.Sender);
        var error = _parts.Add(delivered.Sender, delivered.Message, out var whole);
        ClusterMessage? message = null;
        if (error.Length == 0 && (whole is null || ClusterMessageCodec.TryDecode(
            delivered.Message, whole.Value, out message, out error)))
        {
            Take(delivered.Sender, message, MessageParts.IsFollowed(delivered.Message.Span));

            SendUnsent();
            return;
        }

        DroppedMessages++;
        if (!_wasBad)
        {
            _wasBad = true;
            _log.Warning($"a message of node {delivered.Sender.NodeId} was dropped ({error}); further ones are counted only");
        }
    }

    private void Take(LinkMember sender, ClusterMessage? message, bool isFollowed)
    {
        switch (message)
        {
            case ClusterMessage.Letter letter:
                Hand(letter, _state?.NameOf(sender.NodeId) ?? "");
                break;
            case ClusterMessage.Call call when _contacts.Called(_state, sender.NodeId, call):
                Timers.After("answer", new Internal.AnswerCalls(), ContactDesk.AnswerDelay);
                break;
            case null or ClusterMessage.Echo or ClusterMessage.Call:
                break;
            case ClusterMessage.Heard heard:
                _contacts.Heard(_state, sender.NodeId, heard);
                break;
            default:
                Step(new ReplicaInput.Received(sender, message, isFollowed));
                break;
        }
    }

    private void Hand(ClusterMessage.Letter letter, string from)
    {
        if (letter.To == _config.Self)
        {
            hands.Watcher.Tell(new ReplicaEvent.LetterCame(from, letter.Content));
        }
    }

    private void Step(ReplicaInput input)
    {
        if (_state is null)
        {
            return;
        }

        (_state, var effects) = ReplicaMachine.Step(_config, _state, input, Context.Now);
        TickSoon();
        foreach (var effect in effects)
        {
            Carry(effect);
        }
    }

    private void Carry(ReplicaEffect effect)
    {
        switch (effect)
        {
            case ReplicaEffect.Send send:
                Bundle.Send(send.Message);
                break;
            case ReplicaEffect.Write write:
                _writes.Enqueue(write.Target);
                WriteNext();
                break;
            case ReplicaEffect.Answer answer:
                if (_askers.Remove(answer.RequestId, out var askers))
                {
                    askers.ForEach(one => Answer(one.Asker, one.Asked, answer.Outcome));
                }

                break;
            case ReplicaEffect.Moved moved:
                Publish(moved.Changes);
                break;
            case ReplicaEffect.Foreseen foreseen:
                Foresee(foreseen);
                break;
            case ReplicaEffect.NeedsFencing needs:
                _subscribers.ForEach(target => target.Tell(new ReplicaEvent.NeedsFencing(ViewOf(_state!),
                    needs.Nodes)));
                break;
            case ReplicaEffect.Note note:
                _log.Log(note.Level, null, note.Text);
                break;
            default:
                throw new InvalidOperationException($"no way to carry out {effect.GetType().Name}");
        }
    }

    private static void Answer(IActorRef asker, ReplicaMessage.Propose asked, ChangeOutcome outcome) =>
        asker.Tell(new ChangeAnswer(asked, outcome));

    private void Publish(ValueList<CommittedChange> changes)
    {
        var moved = new ReplicaEvent.Moved(ViewOf(_state!), changes);
        _subscribers.ForEach(target => target.Tell(moved));
    }

    private ReplicaView ViewOf(ReplicaState state) => new(
        _config.Self, state.Log.Cib, state.Epoch, state.Log.CommitIndex,
        state.Members.Select(member => state.NameOf(member.NodeId)).Distinct(StringComparer.Ordinal)
            .Order(StringComparer.Ordinal).ToValueList())
    {
        Clock = state.Clock,
        Hosts = state.Quorum?.Nodes.Select(state.NameOf).ToValueList() ?? [],
    };

    private void WriteNext()
    {
        if (_isWriting || _isReopening || !_writes.TryDequeue(out var write))
        {
            return;
        }

        _isWriting = true;
        Context.Run(
            () => Perform(write),
            done => new Internal.Written(done),
            fault => new Internal.WriteFailed(fault.Message));
    }

    private async Task<StoreWrite> Perform(StoreWrite write)
    {
        var (store, cancel) = (hands.Store, hands.End);
        await (write switch
        {
            StoreWrite.SavePromise save => store.SaveMeta(save.Meta, cancel),
            StoreWrite.SaveMeta save => store.SaveMeta(save.Meta, cancel),
            StoreWrite.AppendEntries append => store.Append(append.Entries, append.Meta, cancel),
            StoreWrite.AdoptBase adopt =>
                store.Adopt(adopt.KeepThrough, adopt.Snapshot, adopt.Entries, adopt.Meta, cancel),
            StoreWrite.CompactTo compact => store.Compact(compact.Snapshot, cancel),
            _ => throw new InvalidOperationException($"no way to write {write.GetType().Name}"),
        });
        return write;
    }

    private abstract record Internal
    {
        public sealed record Opened(LogOpening Opening) : Internal;

        public sealed record Reopen : Internal;

        public sealed record Reopened(LogOpening Opening) : Internal;

        public sealed record Written(StoreWrite Write) : Internal;

        public sealed record WriteFailed(string Reason) : Internal;

        public sealed record Tick : Internal;

        public sealed record Retry : Internal;

        public sealed record AnswerCalls : Internal;
    }
}
