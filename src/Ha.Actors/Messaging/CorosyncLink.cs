using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Ha.Actors.Membership;
using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>The cluster link over corosync, with CPG for messages and votequorum for quorum. One thread connects and
/// dispatches callbacks, which must not block. Sends take a lock, because a CPG handle is not safe for concurrent
/// senders.</summary>
/// <param name="group">The name of the process group, at most 128 bytes.</param>
/// <param name="self">The name of this node.</param>
/// <param name="allowPlaintext">True to connect even if the ring is not encrypted.</param>
public sealed unsafe class CorosyncLink(string group, string self, bool allowPlaintext) : IClusterLink, IDisposable
{
    private const int PollTimeoutMs = 200;
    private const short PollIn = 1;
    private const int MaxNodes = 384;
    private const int MinRetryMs = 20;
    private const int MaxRetryMs = 500;

    // The number of idle polls (30 s) after which the configuration is read again, to detect a reload without a
    // membership change.
    private const int MaxQuietPolls = 150;

    private readonly Lock _gate = new();
    private readonly ManualResetEventSlim _stopping = new();
    private Action<LinkEvent> _onEvent = static _ => { };
    private Thread? _thread;
    private GCHandle _self;
    private ulong _cpg;
    private ulong _quorum;
    private int _quietPolls;
    private volatile CorosyncConfiguration? _configuration;

    private volatile IReadOnlyCollection<IPAddress> _ringAddresses = [];

    /// <summary>The known ring addresses of all nodes. Host names are resolved in the background, so callers never wait
    /// for DNS.</summary>
    public IReadOnlyCollection<IPAddress> RingAddresses => _ringAddresses;

    /// <inheritdoc/>
    public LocalHost? Host { get; init; }

    /// <inheritdoc/>
    public TimeSpan DetectionTime => _configuration?.DetectionTime ?? TimeSpan.Zero;

    /// <inheritdoc/>
    public bool IsCorosync => true;

    /// <inheritdoc/>
    public void Start(Action<LinkEvent> onEvent)
    {
        _onEvent = onEvent;
        _self = GCHandle.Alloc(this);
        _thread = new Thread(Loop) { IsBackground = true, Name = "corosync" };
        _thread.Start();
    }

    /// <inheritdoc/>
    public void Withdraw() => _stopping.Set();

    /// <inheritdoc/>
    public void Stop()
    {
        _stopping.Set();
        if (_thread is not null && _thread != Thread.CurrentThread)
        {
            _thread.Join();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Stop();
        _stopping.Dispose();
    }

    /// <inheritdoc/>
    public SendOutcome Multicast(ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            if (_cpg == 0)
            {
                return SendOutcome.Lost;
            }

            fixed (byte* start = message.Span)
            {
                var piece = new Corosync.IoVector { Start = start, Length = (nuint)message.Length };
                return Corosync.CpgMulticast(_cpg, Corosync.AgreedOrder, &piece, 1) switch
                {
                    Corosync.Ok => SendOutcome.Sent,
                    Corosync.TryAgain => SendOutcome.TryAgain,
                    _ => SendOutcome.Lost,
                };
            }
        }
    }

    private void Loop()
    {
        var retryMs = MinRetryMs;
        var lastReported = "";
        while (!_stopping.IsSet)
        {
            string why;
            try
            {
                why = Connect();
                if (why.Length == 0)
                {
                    retryMs = MinRetryMs;
                    lastReported = "";
                    why = Dispatch();
                }
            }
            catch (DllNotFoundException e)
            {
                why = $"The corosync libraries are not installed, so this node cannot join the cluster. Install corosync 3.1 or later. Details: {e.Message}";
                retryMs = MaxRetryMs;
            }
            catch (EntryPointNotFoundException e)
            {
                why = $"The corosync libraries are too old ({e.Message}). Install corosync 3.1 or later.";
                retryMs = MaxRetryMs;
            }

            Disconnect();
            if (why != lastReported && !_stopping.IsSet)
            {
                lastReported = why;
                _onEvent(new LinkEvent.Lost(why));
            }

            _stopping.Wait(retryMs);
            retryMs = Math.Min(retryMs * 2, MaxRetryMs);
        }

        _self.Free();
    }

    // Returns corosync's configuration, or null with the reason why this node cannot use it.
    private CorosyncConfiguration? ReadConfiguration(out string why)
    {
        if (CorosyncConfiguration.Read(out var error) is not { } read)
        {
            why = Explain("cmap_initialize", error);
            return null;
        }

        why = read.Nodes.IsEmpty ? "corosync is running without a nodelist, so this node cannot join the cluster. Add one to corosync.conf if it is missing, then restart corosync."
            : read.IsEncrypted || allowPlaintext ? ""
            : "corosync traffic is not encrypted, so this node does not join the cluster. Set crypto_cipher and crypto_hash in corosync.conf and restart corosync "
                + "(a reload is not enough). Encryption needs 'transport: knet' instead of udp or udpu. To accept unencrypted traffic instead, set 'allow-plaintext-ring = true' in /etc/ha/node.conf.";
        return why.Length == 0 ? read : null;
    }

    private string Connect()
    {
        if (ReadConfiguration(out var why) is not { } read)
        {
            return why;
        }

        ulong cpg;
        var model = new Corosync.CpgModel
        {
            Model = 1,
            Deliver = &OnDeliver,
            Members = &OnMembers,
            Totem = &OnTotem,
            Flags = Corosync.DeliverInitialTotem,
        };
        var result = Corosync.CpgInitialize(&cpg, 1, &model, GCHandle.ToIntPtr(_self));
        if (result != Corosync.Ok)
        {
            return Explain("cpg_model_initialize", result);
        }

        lock (_gate)
        {
            _cpg = cpg;
        }

        uint local;
        result = Corosync.CpgLocal(cpg, &local);
        if (result != Corosync.Ok)
        {
            return Explain("cpg_local_get", result);
        }

        var refusal = CorosyncChecks.Refusal(self, local, read.Nodes);
        if (refusal.Length > 0)
        {
            return refusal;
        }

        ulong quorum;
        uint type;
        var quorumModel = new Corosync.QuorumModel { Model = 1, Changed = &OnQuorum };
        result = Corosync.QuorumInitialize(&quorum, 1, &quorumModel, &type, GCHandle.ToIntPtr(_self));
        if (result != Corosync.Ok)
        {
            return Explain("quorum_model_initialize", result);
        }

        _quorum = quorum;
        refusal = CorosyncChecks.RefusalOfQuorum(type);
        if (refusal.Length > 0)
        {
            return refusal;
        }

        SetConfiguration(read);
        _onEvent(new LinkEvent.Connected(
            new LinkMember(local, (uint)Environment.ProcessId), self, read.Nodes, read.IsTwoNode));
        var groupName = Name();
        result = Corosync.CpgJoin(cpg, &groupName);
        if (result != Corosync.Ok)
        {
            return Explain("cpg_join", result);
        }

        result = Corosync.QuorumTrack(quorum, Corosync.TrackCurrentAndChanges);
        return result == Corosync.Ok ? "" : Explain("quorum_trackstart", result);
    }

    private string Dispatch()
    {
        int cpgDescriptor, quorumDescriptor;
        _ = Corosync.CpgDescriptor(_cpg, &cpgDescriptor);
        _ = Corosync.QuorumDescriptor(_quorum, &quorumDescriptor);
        var entries = stackalloc Corosync.PollEntry[2];
        while (!_stopping.IsSet)
        {
            entries[0] = new Corosync.PollEntry { Descriptor = cpgDescriptor, Events = PollIn };
            entries[1] = new Corosync.PollEntry { Descriptor = quorumDescriptor, Events = PollIn };
            if (Corosync.Poll(entries, 2, PollTimeoutMs) == 0 && ++_quietPolls >= MaxQuietPolls)
            {
                ReloadConfiguration();
            }

            if (entries[0].ReturnedEvents != 0 && Corosync.CpgDispatch(_cpg,
                Corosync.DispatchAll) is var cpg and not Corosync.Ok
                and not Corosync.TryAgain)
            {
                return Explain("cpg_dispatch", cpg);
            }

            if (entries[1].ReturnedEvents != 0
                && Corosync.QuorumDispatch(_quorum, Corosync.DispatchAll) is var quorum and not Corosync.Ok
                and not Corosync.TryAgain)
            {
                return Explain("quorum_dispatch", quorum);
            }
        }

        return "stopped";
    }

    private void Disconnect()
    {
        ulong cpg, quorum;
        lock (_gate)
        {
            (cpg, quorum) = (_cpg, _quorum);
            (_cpg, _quorum) = (0, 0);
        }

        if (cpg != 0)
        {
            if (_stopping.IsSet)
            {
                var name = Name();
                _ = Corosync.CpgLeave(cpg, &name);
            }

            _ = Corosync.CpgFinalize(cpg);
        }

        if (quorum != 0)
        {
            _ = Corosync.QuorumFinalize(quorum);
        }
    }

    // Reads the configuration and reports any change. Called before a membership event, so that a new member already
    // has a name. Corosync responds in well under a millisecond.
    private void ReloadConfiguration()
    {
        _quietPolls = 0;
        if (CorosyncConfiguration.Read(out _) is { Nodes.IsEmpty: false } read && read != _configuration)
        {
            SetConfiguration(read);
            _onEvent(new LinkEvent.NodesRead(read.Nodes, read.IsTwoNode));
        }
    }

    private void SetConfiguration(CorosyncConfiguration read)
    {
        _configuration = read;
        _ringAddresses = [.. read.RingAddresses.Select(AddressText.ParseStored).OfType<IPAddress>()];
        if (_ringAddresses.Count < read.RingAddresses.Count)
        {
            _ = Task.Run(() => _ringAddresses = [.. read.RingAddresses.SelectMany(AddressesOf)]);
        }
    }

    private static IPAddress[] AddressesOf(string name)
    {
        try
        {
            return AddressText.ParseStored(name) is { } address ? [address] : Dns.GetHostAddresses(name);
        }
        catch (SocketException)
        {
            // The name no longer resolves, although corosync resolved it earlier.
            return [];
        }
    }

    private Corosync.GroupName Name()
    {
        var name = default(Corosync.GroupName);
        name.Length = (uint)Encoding.UTF8.GetBytes(group, new Span<byte>(name.Value, 128));
        return name;
    }

    private static string Explain(string call, int code) => code switch
    {
        2 => $"corosync is not running, or the connection to it was lost (failed library call: {call}). The ha daemon keeps trying to connect. Run 'systemctl status corosync'.",
        6 => $"corosync is busy and has not accepted the request (failed library call: {call}). The ha daemon keeps trying to connect.",
        11 => $"corosync denied access (failed library call: {call}). Run ha as root, or add its user to /etc/corosync/uidgid.d.",
        _ => $"The connection to corosync failed with error {code} (failed library call: {call}). Run 'systemctl status corosync'.",
    };

    private static CorosyncLink LinkOf(nint context) => (CorosyncLink)GCHandle.FromIntPtr(context).Target!;

    private static CorosyncLink OfGroup(ulong handle)
    {
        nint context;
        _ = Corosync.CpgContext(handle, &context);
        return LinkOf(context);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnDeliver(
        ulong handle, Corosync.GroupName* name, uint nodeId, uint processId, byte* message, nuint length)
    {
        var bytes = length <= int.MaxValue ? new ReadOnlySpan<byte>(message, (int)length).ToArray() : [];
        OfGroup(handle)._onEvent(new LinkEvent.Delivered(new LinkMember(nodeId, processId), bytes));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnMembers(
        ulong handle, Corosync.GroupName* name, Corosync.Address* members, nuint memberCount, Corosync.Address* left,
        nuint leftCount, Corosync.Address* joined, nuint joinedCount)
    {
        var link = OfGroup(handle);
        link.ReloadConfiguration();
        link._onEvent(new LinkEvent.MembersChanged(
            ListOf(members, memberCount), ListOf(joined, joinedCount), ListOf(left, leftCount)));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnTotem(ulong handle, Corosync.Ring ring, uint count, uint* nodes) =>
        OfGroup(handle)._onEvent(new LinkEvent.RingChanged(new RingId(ring.NodeId, ring.Sequence), NumbersOf(nodes,
            count)));

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void OnQuorum(ulong handle, uint isQuorate, Corosync.Ring ring, uint count, uint* nodes)
    {
        nint context;
        _ = Corosync.QuorumContext(handle, &context);
        LinkOf(context)._onEvent(new LinkEvent.QuorumChanged(
            new RingId(ring.NodeId, ring.Sequence), isQuorate != 0, NumbersOf(nodes, count)));
    }

    private static ValueList<LinkMember> ListOf(Corosync.Address* addresses, nuint count)
    {
        var members = new LinkMember[(int)Math.Min(count, MaxNodes)];
        for (var index = 0; index < members.Length; index++)
        {
            members[index] = new LinkMember(addresses[index].NodeId, addresses[index].ProcessId);
        }

        return [.. members];
    }

    private static ValueList<uint> NumbersOf(uint* numbers, uint count) =>
        [.. new ReadOnlySpan<uint>(numbers, (int)Math.Min(count, MaxNodes))];
}
