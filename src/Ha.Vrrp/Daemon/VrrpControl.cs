using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Ha.Vrrp.Network;
using Ha.Vrrp.Notify;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Daemon;

/// <summary>The control socket of the VRRP process, used by the daemon and by <c>ha vrrp show</c>. Each request and
/// response is one line of JSON. Only root can connect.</summary>
internal sealed class VrrpControl : IDisposable
{
    private const int MaxLineLength = 4096;
    private const int MaxWatchers = 16;
    private const int MaxQueuedEvents = 64;
    private const int Backlog = 16;

    private readonly string _path;
    private readonly VrrpProcess _process;
    private readonly Socket _socket;
    private readonly ConcurrentDictionary<Socket, BlockingCollection<string>> _watchers = new();
    private volatile bool _isEnding;

    /// <summary>Binds the socket, replacing a stale one.</summary>
    /// <exception cref="LinkException">Another process is using the socket, or its directory is not
    /// writable.</exception>
    public VrrpControl(string path, VrrpProcess process) => (_path, _process, _socket) = (path, process, Bind(path));

    /// <summary>Returns a socket that only root can connect to, replacing a stale one.</summary>
    /// <exception cref="LinkException">The socket is in use or cannot be created.</exception>
    public static Socket Bind(string path)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
            if (File.Exists(path))
            {
                ThrowIfInUse(path);
                File.Delete(path);
            }

            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Bind(new UnixDomainSocketEndPoint(path));
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
            return socket;
        }
        catch (Exception e) when (
            e is IOException or SocketException or UnauthorizedAccessException or ArgumentException)
        {
            throw new LinkException($"Cannot create the control socket {path}: {e.Message}");
        }
    }

    /// <summary>Starts accepting connections.</summary>
    public void Start()
    {
        _socket.Listen(Backlog);
        new Thread(Accept) { IsBackground = true, Name = "control" }.Start();
    }

    /// <summary>Sends an event to all watching clients. The event is dropped for a client whose queue is
    /// full.</summary>
    public void Broadcast(in VrrpLinkEvent what, string router)
    {
        if (_watchers.IsEmpty)
        {
            return;
        }

        var isRole = what.Kind == VrrpLinkEventKind.Became;
        var reply = new VrrpEventReply(
            isRole ? "role" : "note", router, isRole ? RoleChange.RoleName(what.From) : "",
            isRole ? RoleChange.RoleName(what.To) : "", isRole ? RoleChange.CauseText(what.Cause) : "", what.Number, what.At / 1e9,
            isRole ? "" : VrrpProcess.Describe(what.Note), what.Cause);
        var line = JsonSerializer.Serialize(reply, VrrpJson.Default.VrrpEventReply);
        foreach (var queue in _watchers.Values)
        {
            _ = queue.TryAdd(line);
        }
    }

    public void Dispose()
    {
        _isEnding = true;
        _socket.Dispose();
        File.Delete(_path);
        foreach (var queue in _watchers.Values)
        {
            queue.CompleteAdding();
        }
    }

    private static void ThrowIfInUse(string path)
    {
        using var probe = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            probe.Connect(new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException)
        {
            // The socket is stale.
            return;
        }

        throw new LinkException($"Another VRRP process is already using the control socket {path}. Stop it, or choose another socket with --control.");
    }

    private void Accept()
    {
        while (!_isEnding)
        {
            try
            {
                var client = _socket.Accept();
                new Thread(() => Serve(client)) { IsBackground = true, Name = "client" }.Start();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                return;
            }
        }
    }

    private void Serve(Socket client)
    {
        try
        {
            using var stream = new NetworkStream(client, ownsSocket: true);
            using var reader = new StreamReader(stream, Encoding.UTF8);
            using var writer = new StreamWriter(stream) { AutoFlush = true, NewLine = "\n" };
            while (reader.ReadLine() is { } line)
            {
                if (line.Length > MaxLineLength)
                {
                    writer.WriteLine(Text(new VrrpAnswer(false, "The request to the VRRP control socket is too long.")));
                    return;
                }

                var request = Read(line);
                if (request?.Do == "watch")
                {
                    Watch(client, writer);
                    return;
                }

                writer.WriteLine(request is null
                    ? Text(new VrrpAnswer(false, "The request must be a JSON object such as {\"do\":\"show\"}."))
                    : Handle(request));
            }
        }
        catch (Exception e) when (e is IOException or SocketException or ObjectDisposedException)
        {
            // The client disconnected.
        }
    }

    private void Watch(Socket client, StreamWriter writer)
    {
        if (_watchers.Count >= MaxWatchers)
        {
            writer.WriteLine(Text(new VrrpAnswer(false, "Too many clients are already watching the events of this VRRP process. Close one of them and try again.")));
            return;
        }

        using var queue = new BlockingCollection<string>(MaxQueuedEvents);
        _watchers[client] = queue;
        try
        {
            writer.WriteLine(JsonSerializer.Serialize(_process.GetStatus(), VrrpJson.Default.VrrpReply));
            foreach (var line in queue.GetConsumingEnumerable())
            {
                writer.WriteLine(line);
            }
        }
        finally
        {
            _watchers.TryRemove(client, out _);
        }
    }

    private string Handle(VrrpRequest request)
    {
        if (request.Do == "show")
        {
            return JsonSerializer.Serialize(_process.GetStatus(), VrrpJson.Default.VrrpReply);
        }

        if (request.Do is "end" or "track")
        {
            if (request.Do == "end")
            {
                _process.Leave();
            }
            else
            {
                _process.SetClusterTracking(request.Number, request.Weight);
            }

            return Text(new VrrpAnswer(true, ""));
        }

        var routers = _process.Config.Routers.Index()
            .Where(item => request.Router.Length == 0 || item.Item.Settings.Id == request.Router
                || item.Item.Source.Id == request.Router)
            .Select(item => item.Index).ToList();
        if (routers.Count == 0)
        {
            return Text(new VrrpAnswer(false, $"There is no virtual router '{request.Router}'."));
        }

        if (EventOf(request) is not { } what)
        {
            return Text(new VrrpAnswer(false, $"Unknown request '{request.Do}'."));
        }

        return Text(routers.All(router => _process.Post(router, what))
            ? new VrrpAnswer(true, "") : new VrrpAnswer(false, "The VRRP process is overloaded (its request queue is full), so it did not accept the request."));
    }

    private static VirtualRouterEvent? EventOf(VrrpRequest request) => request.Do switch
    {
        "yield" => VirtualRouterEvent.Of(VirtualRouterEventKind.Yield),
        "take" => VirtualRouterEvent.Of(VirtualRouterEventKind.TakeOver),
        "grant" => VirtualRouterEvent.Granted(
            request.Epoch, VrrpLink.Now + (request.LengthMs * 1_000_000), request.Awaits),
        "call-back" => VirtualRouterEvent.Of(VirtualRouterEventKind.GrantCalledBack, request.On),
        "released" => VirtualRouterEvent.Released(request.Epoch),
        "bound" => VirtualRouterEvent.Of(VirtualRouterEventKind.BoundChanged, request.On),
        "quorum" => VirtualRouterEvent.Of(VirtualRouterEventKind.QuorumChanged, request.On),
        "rank" => VirtualRouterEvent.Of(VirtualRouterEventKind.RankChanged) with { Number = request.Number },
        _ => null,
    };

    private static VrrpRequest? Read(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, VrrpJson.Default.VrrpRequest);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static string Text(VrrpAnswer answer) => JsonSerializer.Serialize(answer, VrrpJson.Default.VrrpAnswer);
}
