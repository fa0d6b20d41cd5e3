using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text.Json;
using Ha.InformationBase.Model;
using Ha.Vrrp.Cluster;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;
using Ha.Vrrp.Protocol;

namespace Ha.Vrrp.Daemon;

/// <summary>Manages the VRRP process (<c>ha vrrp member</c>) of one virtual router resource. The daemon starts the
/// process in a separate session, watches it over a Unix socket, and reconnects to it after a daemon restart.</summary>
internal sealed class RouterChild : IRouterProcess
{
    private static readonly TimeSpan s_connectInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_beginInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_leaseTimeout = TimeSpan.FromSeconds(4);

    private readonly string _directory;
    private readonly string _resource;
    private readonly string _node;
    private readonly TimeProvider _time;
    private readonly ControlClient _client;
    private readonly CancellationTokenSource _end = new();
    private readonly Dictionary<string, VirtualRouterRole> _roles = new(StringComparer.Ordinal);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isBeginning;
    private int _role = -1;
    private int _cause;

    /// <summary>Starts trying to connect to the process in the background.</summary>
    /// <param name="directory">The directory with the sockets and parameter files of all routers.</param>
    /// <param name="resource">The resource ID.</param>
    /// <param name="node">This node's name.</param>
    /// <param name="time">The clock.</param>
    public RouterChild(string directory, string resource, string node, TimeProvider time)
    {
        (_directory, _resource, _node, _time) = (directory, resource, node, time);
        _client = new ControlClient(Control);
        _ = Task.Run(() => Watch(_end.Token));
    }

    /// <inheritdoc/>
    public VirtualRouterRole? Role => Volatile.Read(ref _role) is var role and >= 0 ? (VirtualRouterRole)role : null;

    /// <inheritdoc/>
    public RoleCause Cause => (RoleCause)Volatile.Read(ref _cause);

    private string Control => Path.Combine(_directory, $"{_resource}.sock");

    private string ParameterFile => Path.Combine(_directory, $"{_resource}.json");

    /// <inheritdoc/>
    public string Check(ValueMap<string> parameters) => ResolveConfig(parameters).Mistake;

    /// <inheritdoc/>
    public async Task<string> Start(ValueMap<string> parameters, TimeSpan limit, CancellationToken cancel)
    {
        Directory.CreateDirectory(
            _directory, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        await File.WriteAllTextAsync(ParameterFile, TextOf(parameters), cancel);
        File.SetUnixFileMode(ParameterFile, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var start = new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "ha"), ["vrrp", "member", ParameterFile, "--control", Control])
        {
            StartDetached = true,
            StandardOutputHandle = Console.OpenStandardOutputHandle(),
            StandardErrorHandle = Console.OpenStandardErrorHandle(),
            WorkingDirectory = "/",
        };
        _isBeginning = true;
        try
        {
            using var process = Process.Start(start)!;
            for (var began = _time.GetTimestamp(); Role is null;)
            {
                if (process.HasExited)
                {
                    return $"the VRRP process exited with status {process.ExitCode} during startup; see the journal for the reason";
                }

                if (_time.GetElapsedTime(began) > limit)
                {
                    process.Kill();
                    return "the VRRP process is not responding";
                }

                await Task.Delay(s_beginInterval, _time, cancel);
            }

            return "";
        }
        catch (System.ComponentModel.Win32Exception e)
        {
            return $"the VRRP process could not be started: {e.Message}";
        }
        finally
        {
            _isBeginning = false;
        }
    }

    /// <inheritdoc/>
    public async Task<string> Stop(TimeSpan limit)
    {
        using var timeout = new CancellationTokenSource(limit / 2, _time);
        try
        {
            await _client.Send(new VrrpRequest { Do = "end" }, timeout.Token);
        }
        catch (OperationCanceledException)
        {
            // The process is hung; it is killed below.
        }

        var began = _time.GetTimestamp();
        while (IsAlive())
        {
            if (_time.GetElapsedTime(began) > limit / 2 && ProcessId() is { } id)
            {
                using var process = Process.GetProcessById(id);
                process.Kill();
            }

            if (_time.GetElapsedTime(began) > limit)
            {
                return "the VRRP process that was already running could not be stopped in time";
            }

            await Task.Delay(s_beginInterval, _time);
        }

        // If the process was killed, its addresses remain until their leases expire.
        var (_, cluster) = ReadFile();
        for (began = _time.GetTimestamp(); cluster is not null && ClusterRouterResolver.HasAnyAddress(cluster);)
        {
            if (_time.GetElapsedTime(began) > s_leaseTimeout)
            {
                return "the VRRP process exited, but one of its virtual IP addresses is still configured on this host";
            }

            await Task.Delay(s_beginInterval, _time);
        }

        return "";
    }

    /// <inheritdoc/>
    public bool RunsWith(ValueMap<string> parameters) => ReadFile().Text == TextOf(parameters);

    /// <inheritdoc/>
    public bool IsAlive() => ProcessId() is not null;

    /// <inheritdoc/>
    public bool HoldsAddresses(ValueMap<string> parameters) =>
        VirtualRouterParameters.Read(_resource, parameters).Router is { } cluster
            && ClusterRouterResolver.HasAnyAddress(cluster);

    /// <inheritdoc/>
    public async Task<RouterStatus?> GetStatus(CancellationToken cancel)
    {
        var (text, _) = await _client.Send(new VrrpRequest { Do = "show" }, cancel);
        var reply = text is null ? null : JsonSerializer.Deserialize(text, VrrpJson.Default.VrrpReply);
        if (reply is not { Routers: [var first, ..] and var all })
        {
            return null;
        }

        return new RouterStatus(
            CombineRoles(all.Select(router => RoleOf(router.Role))), all.Any(router => router.Holds), first.Epoch,
            TimeSpan.FromMilliseconds(first.GrantMs), first.Counters.GetValueOrDefault("became-active"),
            first.ActivePeer, first.Source);
    }

    /// <inheritdoc/>
    public async Task<string> Send(RouterOrder order, CancellationToken cancel)
    {
        var (text, error) = await _client.Send(
            new VrrpRequest
            {
                Do = order.Kind switch
                {
                    RouterOrderKind.Yield => "yield",
                    RouterOrderKind.Take => "take",
                    RouterOrderKind.Grant => "grant",
                    RouterOrderKind.CallBack => "call-back",
                    RouterOrderKind.Bound => "bound",
                    RouterOrderKind.Quorum => "quorum",
                    RouterOrderKind.Rank => "rank",
                    _ => "track",
                },
                Epoch = order.GrantNumber,
                LengthMs = (long)order.Length.TotalMilliseconds,
                On = order.IsOn,
                Number = order.Number,
                Weight = order.Weight,
            },
            cancel);
        return text is null ? error : JsonSerializer.Deserialize(text, VrrpJson.Default.VrrpAnswer)?.Error ?? "the VRRP process sent an empty reply";
    }

    /// <inheritdoc/>
    public Task NextChange(CancellationToken cancel) => Volatile.Read(ref _changed).Task.WaitAsync(cancel);

    /// <inheritdoc/>
    public void Dispose()
    {
        _end.Cancel();
        _client.Dispose();
    }

    /// <summary>Returns the VRRP configuration that the process would use with these parameters, or an error
    /// message.</summary>
    internal static (ResolvedVrrpConfig? Plan, string Mistake) ResolveConfig(
        string resource, string node, ValueMap<string> parameters)
    {
        var (cluster, errors) = VirtualRouterParameters.Read(resource, parameters);
        if (cluster is null)
        {
            return (null, errors[0].Text);
        }

        var (config, wrong) = ClusterRouterResolver.Of(cluster, node, InterfaceAddresses.Of);
        return (config, string.Join("; ", wrong));
    }

    private (ResolvedVrrpConfig? Plan, string Mistake) ResolveConfig(ValueMap<string> parameters) =>
        ResolveConfig(_resource, _node, parameters);

    private string TextOf(ValueMap<string> parameters) => JsonSerializer.Serialize(
        new VrrpMemberFile(
            _resource, _node, new SortedDictionary<string, string>(
                parameters.ToDictionary(pair => pair.Key, pair => pair.Value, StringComparer.Ordinal),
                StringComparer.Ordinal)),
        VrrpJson.Default.VrrpMemberFile);

    private (string Text, ClusterRouter? Cluster) ReadFile()
    {
        try
        {
            var text = File.ReadAllText(ParameterFile);
            var file = JsonSerializer.Deserialize(text, VrrpJson.Default.VrrpMemberFile);
            return (text, file is null
                ? null : VirtualRouterParameters.Read(_resource, ValueMap<string>.Of(file.Parameters)).Router);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return ("", null);
        }
    }

    // Returns the PID from the PID file, after checking the command line in case the PID has been reused.
    private int? ProcessId()
    {
        try
        {
            return int.TryParse(
                File.ReadAllText($"{Control}.pid"), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                && File.ReadAllText($"/proc/{id}/cmdline").Contains(Control, StringComparison.Ordinal) ? id : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private async Task Watch(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            try
            {
                await Listen(end);
            }
            catch (Exception e) when (
                e is IOException or SocketException or OperationCanceledException or JsonException)
            {
                // The process is not running or has exited. Retry below.
            }

            if (Interlocked.Exchange(ref _role, -1) >= 0)
            {
                Raise();
            }

            try
            {
                await Task.Delay(_isBeginning ? s_beginInterval : s_connectInterval, _time, end);
            }
            catch (OperationCanceledException)
            {
                // This object was disposed, so the loop ends.
            }
        }
    }

    private async Task Listen(CancellationToken end)
    {
        if (!File.Exists(Control))
        {
            return;
        }

        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(Control), end);
        await using var stream = new NetworkStream(socket);
        using var reader = new StreamReader(stream);
        await stream.WriteAsync("{\"do\":\"watch\"}\n"u8.ToArray(), end);
        if (await reader.ReadLineAsync(end) is not { } first
            || JsonSerializer.Deserialize(first, VrrpJson.Default.VrrpReply) is not { } reply)
        {
            return;
        }

        _roles.Clear();
        foreach (var router in reply.Routers)
        {
            _roles[router.Id] = RoleOf(router.Role);
        }

        PublishRole();
        while (await reader.ReadLineAsync(end) is { } line)
        {
            if (JsonSerializer.Deserialize(line, VrrpJson.Default.VrrpEventReply) is { Event: "role" } what)
            {
                _roles[what.Router] = RoleOf(what.To);
                Volatile.Write(ref _cause, (int)what.Code);
                PublishRole();
            }
        }
    }

    private void PublishRole()
    {
        Volatile.Write(ref _role, (int)CombineRoles(_roles.Values));
        Raise();
    }

    private void Raise() => Interlocked.Exchange(
        ref _changed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();

    // Combines the roles of the IPv4 and IPv6 instances: Fault if either has a fault, and Active only if all are
    // active.
    private static VirtualRouterRole CombineRoles(IEnumerable<VirtualRouterRole> roles)
    {
        var all = roles.ToList();
        return all.Contains(VirtualRouterRole.Fault) ? VirtualRouterRole.Fault
            : all.TrueForAll(role => role == VirtualRouterRole.Active) ? VirtualRouterRole.Active
            : all.Contains(VirtualRouterRole.Initialize) ? VirtualRouterRole.Initialize : VirtualRouterRole.Backup;
    }

    private static VirtualRouterRole RoleOf(string word) => word switch
    {
        "active" => VirtualRouterRole.Active,
        "backup" => VirtualRouterRole.Backup,
        "fault" => VirtualRouterRole.Fault,
        _ => VirtualRouterRole.Initialize,
    };
}
