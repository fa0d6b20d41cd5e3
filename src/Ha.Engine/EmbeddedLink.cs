using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Engine.Membership;
using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;
using Ha.Resources.Tls;

namespace Ha.Engine;

/// <summary>The cluster link over the embedded engine. It runs <see cref="ViewMachine"/> and performs its effects. One
/// thread processes all network, local and timer inputs in order.</summary>
/// <param name="self">The name of this node, which must be in the node list.</param>
/// <param name="files">The storage for the node list and the cluster key.</param>
public sealed partial class EmbeddedLink(string self, IEngineFiles files) : IClusterLink, IEngineMembers, IDisposable
{
    // The input queue length at which local sends are refused with TryAgain. Network input is always queued, because
    // pushing back on TCP would only lose it later.
    private const int MaxQueuedInputs = 1024;

    // How often the files are polled, both to retry after an error and to detect a changed node list.
    private static readonly TimeSpan s_fileInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly LinkProblems _linkProblems = new();
    private readonly ManualResetEventSlim _woken = new(false, spinCount: 0);
    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private Queue<ViewInput> _inputs = new();
    private Queue<ViewInput> _taken = new();
    private Action<LinkEvent> _onEvent = static _ => { };
    private Thread? _thread;
    private volatile bool _isStopping;
    private volatile bool _isConnected;
    private volatile bool _canSend;
    private volatile IReadOnlyCollection<IPAddress> _addresses = [];
    private volatile MemberList? _members;
    private MemberList? _committed;
    private volatile NodeList _list = new();
    private ValueList<PeerProblem> _problems = [];
    private TlsMesh? _mesh;
    private ClusterMembership? _membership;
    private TimeSpan _polledAt;
    private long _stamp;
    private WriteBudget _budget;
    private bool _holdsMessages;
    private bool _hasSeenAll;
    private bool _hasKeyWarning;
    private long _wantedLostAfterTicks;

    /// <summary>Receives warnings for the administrator, such as a node with the wrong key or an unauthenticated
    /// connection.</summary>
    public Action<string> OnWarning { get; set; } = static _ => { };

    /// <summary>Receives a description of each new membership and of each changed setting.</summary>
    public Action<string> OnView { get; set; } = static _ => { };

    /// <summary>Answers the <see cref="PeerRequests"/> of other nodes; null to accept none.</summary>
    public Func<EngineNode, byte[], CancellationToken, Task<byte[]>>? OnRequest { get; init; }

    /// <summary>The addresses of all nodes in the node list.</summary>
    public IReadOnlyCollection<IPAddress> RingAddresses => _addresses;

    /// <inheritdoc/>
    public MemberList? Members => _members;

    /// <inheritdoc/>
    public LocalHost? Host { get; init; }

    /// <inheritdoc/>
    public TimeSpan DetectionTime => _list.LostAfter;

    /// <inheritdoc/>
    public TimeSpan SuspectAfter => _list.Timeouts.SuspectAfter(_list.Nodes.Count);

    private TimeSpan Now => TimeProvider.System.GetElapsedTime(_startedAt);

    /// <inheritdoc/>
    public void AssumeAllSeen() => _hasSeenAll = true;

    /// <summary>Returns whether a peer's port accepts a new connection on any network.</summary>
    public Task<bool> Accepts(string node) => _list.Nodes.FirstOrDefault(one => one.Name == node) is { } peer
        && Volatile.Read(ref _mesh) is { } mesh ? mesh.Accepts(peer.Id) : Task.FromResult(true);

    /// <inheritdoc/>
    public void Start(Action<LinkEvent> onEvent)
    {
        _onEvent = onEvent;
        _thread = new Thread(Loop) { IsBackground = true, Name = "engine" };
        _thread.Start();
    }

    /// <inheritdoc/>
    public void Stop()
    {
        _isStopping = true;
        _woken.Set();
        if (_thread is not null && _thread != Thread.CurrentThread)
        {
            _thread.Join();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stop();
        _woken.Dispose();
    }

    /// <inheritdoc/>
    public SendOutcome Multicast(ReadOnlyMemory<byte> message)
    {
        if (!_isConnected)
        {
            return SendOutcome.Lost;
        }

        return _canSend && Add(new ViewInput.Multicast(message), MaxQueuedInputs)
            ? SendOutcome.Sent : SendOutcome.TryAgain;
    }

    /// <inheritdoc/>
    public void Adopt(MemberList committed)
    {
        Volatile.Write(ref _committed, committed);
        Add(new ViewInput.TimePassed(), int.MaxValue);
    }

    /// <inheritdoc/>
    public void UseLostAfter(TimeSpan? lostAfter)
    {
        if (Interlocked.Exchange(ref _wantedLostAfterTicks, lostAfter?.Ticks ?? 0) != (lostAfter?.Ticks ?? 0))
        {
            Add(new ViewInput.TimePassed(), int.MaxValue);
        }
    }

    /// <inheritdoc/>
    public void ReportPoweredOff(string node, long silentAfter, string devices) =>
        Add(new ViewInput.ReportedOff(node, silentAfter, devices), int.MaxValue);

    private bool Add(ViewInput input, int maxQueued)
    {
        lock (_gate)
        {
            if (_inputs.Count >= maxQueued)
            {
                return false;
            }

            _inputs.Enqueue(input);
        }

        _woken.Set();
        return true;
    }

    private void Loop()
    {
        var lastReported = "";
        while (!_isStopping)
        {
            var why = _haltReason ?? (FipsMode.AllowMd5ForNames() is [_, ..] refused ? refused : Run());
            _isConnected = false;
            _canSend = false;
            if (_isStopping)
            {
                return;
            }

            if (why != lastReported)
            {
                lastReported = why;
                _onEvent(new LinkEvent.Lost(why));
            }

            _woken.Reset();
            _woken.Wait(s_fileInterval);
        }
    }

    // Runs the engine until it stops or must restart, and returns the reason.
    private string Run()
    {
        _stamp = files.Stamp;
        if (files.ReadNodes(out var error) is not { } list)
        {
            return error;
        }

        if (list.Nodes.FirstOrDefault(node => node.Name == self) is not { } own)
        {
            return $"this host's node name '{self}' is not in nodes.conf, which lists {string.Join(", ", list.Nodes.Select(node => node.Name))}; "
                + $"if the name is wrong, correct it in node.conf. Otherwise run 'ha cluster leave' here. To add the host again, then run 'ha node add {self}=ADDRESS' on a cluster node";
        }

        if (!list.HasKeys && files.CreateNodeKey() is { Length: > 0 } unwritten && !_hasKeyWarning)
        {
            _hasKeyWarning = true;
            OnWarning($"Cannot create this node's own key, so all nodes keep authenticating with the cluster key alone. Fix this error, and restart ha: {unwritten}");
        }

        using var key = files.ReadKey(out error);
        if (key is null)
        {
            return error;
        }

        if (WhyRetired(key) is { } retired)
        {
            return retired;
        }

        // Use a random process ID, so that peers treat each start of the engine as a new member.
        var member = new LinkMember(own.Id, BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(4)));
        SetNodeList(list);
        if (LocalAddresses.Missing(own) is { Length: > 0 } missing)
        {
            OnWarning(missing);
        }

        (_key, _keyRetiredBy) = (key, 0);
        _mesh = new TlsMesh(MeshOf(member, key), new MeshEventHandler(this));
        try
        {
            _mesh.Start();
            _membership = new ClusterMembership(
                member, NumbersOf(list), SendMembership,
                members => Add(new ViewInput.MembersKnown(members), int.MaxValue));
            return ProcessInputs(member, key);
        }
        catch (SocketException e)
        {
            return $"the ha daemon cannot listen on TCP port {list.Port}: {e.Message}. This node cannot join the cluster until the port is available; the daemon keeps retrying";
        }
        finally
        {
            _membership?.DisposeAsync().AsTask().GetAwaiter().GetResult();
            _membership = null;
            _mesh.DisposeAsync().AsTask().GetAwaiter().GetResult();
            _mesh = null;
            lock (_gate)
            {
                _key = null;
            }
        }
    }

    private string ProcessInputs(LinkMember member, ClusterKey key)
    {
        var state = ViewMachine.Start(member, _list.LinkNodes, Now) with { HasSeenAll = _hasSeenAll };
        _hasSeenAll = false;
        _onEvent(new LinkEvent.Connected(member, self, _list.LinkNodes, ViewMachine.IsTwoNode(_list.LinkNodes)));
        _isConnected = true;
        SendNodeList(_list.Nodes);
        state = Step(state, new ViewInput.TimePassed());
        while (!_isStopping)
        {
            var known = _list;
            PollNodeList(state);
            foreach (var input in TakeInputs())
            {
                // The view may have become unusable since a multicast was accepted, for example through a lost message.
                // Drop the multicast then; the next view starts a new epoch anyway.
                state = input switch
                {
                    ViewInput.Received(var from, EngineMessage.PoweredOff) when !_list.IsFullMember(from) => state,
                    ViewInput.Received(var from, EngineMessage.Nodes nodes) => OnNodeList(state, from, nodes.List),
                    ViewInput.Multicast when !state.CanSend => state,
                    ViewInput.Multicast(var bytes) =>
                        Step(state, new ViewInput.Multicast(Relayed.Outgoing(_list, member, bytes))),
                    _ => Step(state, input),
                };
            }

            _taken.Clear();
            NoteRetirement(key);
            if ((_haltReason ?? WhyRetired(key)) is { } reason)
            {
                return reason;
            }

            AdoptCommitted();
            AdoptLostAfter();
            if (!ReferenceEquals(known, _list))
            {
                SendNodeList(known.Nodes);
                if (_list.Nodes.All(node => node.Id != member.NodeId) || _list.Port != known.Port)
                {
                    return _list.Port == known.Port ? $"this node ({self}) was removed from the cluster and is disconnecting from the other nodes"
                        : "the port in nodes.conf has changed, so the ha daemon is reconnecting to the other nodes on the new port";
                }

                if (_list.LostAfter != known.LostAfter)
                {
                    OnView($"A node now counts as failed after {_list.LostAfter.TotalSeconds:0.###} s of silence (lost-after).");
                }

                _mesh!.Change(MeshOf(member, key));
                SendNodeList(_list.Nodes);
                _membership!.SetNodes(NumbersOf(_list));
                var onlyAddsKeys = _list == known.WithKeysOf(_list) && _list.LinkNodes == known.LinkNodes;
                state = onlyAddsKeys ? state : Step(state, new ViewInput.NodesChanged(_list.LinkNodes));
            }

            if (ViewMachine.DueAt(_list.Timeouts, state) is var dueAt && dueAt <= Now)
            {
                state = Step(state, new ViewInput.TimePassed());
            }

            FlushAndWait(dueAt);
        }

        Step(state, new ViewInput.Leave());
        return "stopped";
    }

    private void FlushAndWait(TimeSpan dueAt)
    {
        if (_holdsMessages && Now >= _budget.NextWriteAt)
        {
            (_holdsMessages, _budget) = (false, _budget.After(_mesh!.Flush(_list.Nodes), Now));
        }

        // A timeout is rounded down to milliseconds, so the loop would spin for the remainder.
        var wait = (_holdsMessages && _budget.NextWriteAt < dueAt ? _budget.NextWriteAt : dueAt) - Now;
        _woken.Wait(Math.Max(0, (int)Math.Ceiling(wait.TotalMilliseconds)));
    }

    private Queue<ViewInput> TakeInputs()
    {
        lock (_gate)
        {
            _woken.Reset();
            (_taken, _inputs) = (_inputs, _taken);
            return _taken;
        }
    }

    private ViewState Step(ViewState state, ViewInput input)
    {
        var (next, effects) = ViewMachine.Step(_list.Timeouts, state, input, Now);
        _canSend = next.CanSend;
        (EngineMessage? Message, byte[] Bytes) encoded = (null, []);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ViewEffect.Send send:
                    // Encode a message only once if it goes to several nodes.
                    encoded = ReferenceEquals(encoded.Message, send.Message)
                        ? encoded : (send.Message, EngineCodec.Encode(send.Message));
                    var isHeld = send.Message is EngineMessage.Order or EngineMessage.OrderRequest;
                    _mesh!.Send(send.To, send.Message, encoded.Bytes, isHeld);
                    _holdsMessages |= isHeld;
                    break;
                case ViewEffect.ProbeHost probe:
                    _mesh!.ProbeHost(probe.Node);
                    break;
                case ViewEffect.Publish publish when Relayed.Incoming(_list, publish.Event) is { } happened:
                    _onEvent(happened);
                    if (happened is LinkEvent.RingChanged)
                    {
                        OnView(Describe(next.View!));
                    }

                    break;
            }
        }

        return next;
    }

    private static ValueList<uint> NumbersOf(NodeList list) => list.Nodes.Select(node => node.Id).ToValueList();

    // Sends a membership message to one daemon, or to all nodes if the destination is null. May be called from any
    // thread.
    private bool SendMembership(LinkMember? to, EngineMessage message)
    {
        var bytes = EngineCodec.Encode(message);
        return to is { } daemon
            ? _mesh!.Send(daemon.NodeId, message, bytes)
            : _list.Nodes.Select(node => _mesh!.Send(node.Id, message, bytes)).ToList().Contains(true);
    }

    private string Describe(View view)
    {
        string NamesOf(IEnumerable<uint> nodes) =>
            string.Join(", ", nodes.Select(id => _list.Nodes.FirstOrDefault(node => node.Id == id)?.Name ?? $"node {id}"));
        var members = view.Members.Select(member => member.NodeId).ToList();
        var others = view.Hosts.Where(host => !members.Contains(host)).ToList();
        return $"Membership: {NamesOf(members)}{(members.Count == 1 ? " only" : "")}."
            + (others.Count == 0 ? "" : $" Not in the membership: {NamesOf(others)} (the host is reachable, but its ha daemon is not responding).");
    }

    // Checks the connections, and reloads the node list if an administrator or a command has changed its file.
    private void PollNodeList(ViewState state)
    {
        if (Now - _polledAt < s_fileInterval)
        {
            return;
        }

        _polledAt = Now;
        var relayed = (state.View?.Members ?? []).Except(state.Mutual).Select(member => member.NodeId).ToList();
        PeerLinks? LinksOf(EngineNode node) => _mesh!.LinksOf(node.Id, Now) is not { } links ? null : links with
        {
            IsUnheard = links.HeardAgo > SuspectAfter + s_fileInterval,
            IsRelayed = relayed.Contains(node.Id),
            Silence = state.Silences.FirstOrDefault(silence => silence.Node == node.Name),
        };
        _linkProblems.Update(_list.Nodes.Select(node => (node.Name, LinksOf(node))), _list.Port, Now);
        var problems = _linkProblems.Current.AddRange(FlapRules.ProblemsOf(state)).AddRange(AddressProblems(state))
            .AddRange(SilenceRules.ProblemsOf(_list.Timeouts, state, Now)).AddRange(OwnKeyProblems(state.Self.NodeId));
        if (problems != _problems)
        {
            _onEvent(new LinkEvent.ProblemsChanged(_problems = problems));
        }

        ReloadNodeList(state);
    }

    // Listing the interfaces is expensive, so it is done only while this node has no peer.
    private IEnumerable<PeerProblem> AddressProblems(ViewState state) =>
        _list.Nodes.Count > 1 && state.View is not { Members.Count: > 1 }
        && _list.Nodes.FirstOrDefault(node => node.Name == self) is { } own
        && LocalAddresses.Missing(own) is { Length: > 0 } missing
            ? [new PeerProblem(self, PeerProblemKind.AddressMissing, missing + ".")] : [];

    private MeshSettings MeshOf(LinkMember member, ClusterKey key) => new(
        member, new PeerTrust(key, () => _list), _list.EndpointsOf(_list.Find(member.NodeId)!),
        _list.Nodes.Where(node => node.Id != member.NodeId)
            .Select(node => new MeshPeer(node.Id, _list.EndpointsOf(node))).ToValueList(),
        _list.LostAfter, files)
    { OnRequest = OnRequest };
}
