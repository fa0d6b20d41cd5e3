using System.ComponentModel;
using System.Net;
using System.Text;
using System.Text.Json;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Daemon.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Checks;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Daemon.Hosts;

/// <summary>Carries out each <see cref="HostRequest"/> of a local admin or of another node's daemon.</summary>
internal sealed partial class HostService : IDisposable
{
    private const long MaxReportBytes = 32 * 1024 * 1024;

    private static readonly TimeSpan s_reachTimeout = TimeSpan.FromSeconds(2);

    private readonly NodeSettings _settings;
    private readonly INodeGateway _node;
    private readonly PeerClient _peers;
    private readonly KeyRotation _keys;
    private readonly PortChange _port;
    private readonly CancellationTokenSource _ended = new();
    private readonly SemaphoreSlim _reportSlot = new(1);

    /// <summary>Creates the service and starts sharing secrets.</summary>
    /// <param name="settings">This node's settings.</param>
    /// <param name="node">This node.</param>
    /// <param name="reloadKey">Makes the engine read the key file, and returns an error message.</param>
    /// <param name="leave">Begins a clean shutdown of the daemon.</param>
    /// <param name="warn">Logs a warning.</param>
    /// <param name="post">Sends a direct message to a node.</param>
    public HostService(
        NodeSettings settings, INodeGateway node, Func<string> reloadKey, Func<Task> leave, Action<string> warn,
        Action<string, byte[]> post)
    {
        Direct = new DirectRequests(post, AnswerDirectly);
        (_settings, _node, _peers, _keys) = (settings, node, new PeerClient(settings), new(settings, reloadKey));
        _port = new PortChange(settings);
        Shutdown = new JointShutdown(settings, node, leave);
        Secrets = new SecretSharing(settings, () => node.View.LinkMembers, IsWitness, warn);
        OfConfiguration = !settings.IsEmbedded ? null : new ConfigurationSecrets(settings.OpenSecrets(), Secrets.Add)
        {
            Earlier = name => ClusterState.DissolvedSecret(settings, name),
        };
        _ = Secrets.Run(_ended.Token);
    }

    public SecretSharing Secrets { get; }

    /// <summary>Null with corosync, whose nodes share no secrets.</summary>
    public ConfigurationSecrets? OfConfiguration { get; }

    public JointShutdown Shutdown { get; }

    public DirectRequests Direct { get; }

    private IReadOnlyList<string> AllNodes =>
    [
        .. _peers.ReadNodes()?.Nodes.OrderBy(node => node.Id).Select(node => node.Name)
            ?? _node.View.EngineNodes.Select(node => node.Name).Where(name => name.Length > 0)
                .Union(_node.View.Cib.Configuration.Nodes.Select(node => node.Name)).Union([_settings.Name]),
    ];

    /// <summary>Carries out a local admin's request on the nodes that it concerns.</summary>
    /// <returns>Null if clients may not make this kind of request.</returns>
    public Task<HostAnswer[]>? FromClient(HostRequest request, string principal, CancellationToken cancel) =>
        request.Kind switch
        {
            HostRequestKind.SetSecret => Guarded(() => Secrets.Set(request, AllNodes, cancel)),
            HostRequestKind.ListSecrets => Guarded(() => Task.FromResult<HostAnswer[]>([ListSecrets()])),
            HostRequestKind.Command => _node.Commands.RunForAdmin(request, _settings.Name, principal),
            HostRequestKind.RotateKey => Ask(
                [AllNodes.First(node => !_peers.IsRestricted(node))], request, cancel, PeerRequests.MaxDuration),
            HostRequestKind.Report => Ask(
                AllNodes.Where(node => node != _settings.Name), request, cancel, PeerRequests.MaxDuration),
            HostRequestKind.Ping or HostRequestKind.CheckAddresses or HostRequestKind.Stop
                or HostRequestKind.Logs or HostRequestKind.ReachAddresses or HostRequestKind.PortStep
                or HostRequestKind.Dissolve => Ask(request.Nodes.Distinct().Take(NodeList.MaxNodes), request, cancel),
            _ => null,
        };

    /// <summary>Answers another node's request.</summary>
    public async Task<byte[]> FromPeer(EngineNode sender, byte[] bytes, CancellationToken cancel)
    {
        var answers = await Guarded(async () =>
            JsonSerializer.Deserialize(bytes, ReplyJson.Default.HostRequest) is { } request && MayAsk(sender, request)
                ? [await CarryOut(request, cancel)] : [Failed(WitnessRules.NotPermitted(sender.Name) + ".")]);
        return JsonSerializer.SerializeToUtf8Bytes(answers[0], ReplyJson.Default.HostAnswer);
    }

    /// <summary>Asks daemons to shut down, unless one of them cannot be reached.</summary>
    /// <returns>An error, or an empty string.</returns>
    public async Task<string> Stop(DaemonStop stop)
    {
        string[] kinds = [HostRequestKind.Ping, stop.IsDissolving ? HostRequestKind.Dissolve : HostRequestKind.Stop];
        foreach (var kind in Shutdown.HasBegun ? [] : kinds)
        {
            var answers = await Ask(stop.Nodes, new HostRequest(kind) { Nodes = stop.Together }, _ended.Token);
            if (HostAnswer.Problems(answers) is { Length: > 0 } problems)
            {
                return $"{_settings.Name} could not stop ha on {string.Join(", ", stop.Nodes)}. {problems} "
                    + $"To finish, run '{(stop.IsDissolving ? "ha cluster leave" : "systemctl stop ha")}' there. To run the resources again, cancel the procedure.";
            }
        }

        return "";
    }

    /// <inheritdoc/>
    public void Dispose() => _ended.Cancel();

    private static bool MayAsk(EngineNode sender, HostRequest request) => !sender.IsRestricted
        || request.Kind is HostRequestKind.Ping or HostRequestKind.ReadNodes
        || (request.Kind == HostRequestKind.RemoveNode && request.Name == sender.Name);

    // A new node has nodes.conf before it has the log.
    private bool IsWitness(string name) => Witnesses.Contains(_node.View.Cib.Configuration, name)
        || (_node.View.EngineNodes is { IsEmpty: false } nodes
            ? nodes.Any(node => node.Name == name && node.IsRestricted) : _peers.IsRestricted(name));

    private async Task<HostAnswer[]> Ask(
        IEnumerable<string> nodes, HostRequest request, CancellationToken cancel, TimeSpan? timeout = null)
    {
        var names = nodes.ToList();
        var others = await _peers.Ask(names.Where(name => name != _settings.Name), request, cancel, timeout);
        return names.Contains(_settings.Name)
            ? [.. await Guarded(async () => [await CarryOut(request, cancel)]), .. others] : others;
    }

    private async Task<HostAnswer[]> Guarded(Func<Task<HostAnswer[]>> work)
    {
        try
        {
            return await work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or Win32Exception)
        {
            return [Failed(e.Message)];
        }
    }

    private async Task<HostAnswer> CarryOut(HostRequest request, CancellationToken cancel) => request.Kind switch
    {
        HostRequestKind.Ping => Ok(),
        HostRequestKind.ExchangeSecrets => Secrets.Serve(request),
        HostRequestKind.DropSecrets => Secrets.Drop(request),
        HostRequestKind.KeyStep => _keys.Step(request),
        HostRequestKind.PortStep => await _port.Step(request, cancel),

        // A rotation continues if its client goes away.
        HostRequestKind.RotateKey => await _keys.Run(step => Ask(AllNodes, step, _ended.Token), request.IsDryRun),
        HostRequestKind.CheckAddresses => CheckAddresses(request.Words),
        HostRequestKind.ReachAddresses => await ReachAddresses(request.Words, cancel),
        HostRequestKind.Logs => await ResourceJournal.Read(
            _node.View.Cib, _settings.Name, request, _node.ClusterSeconds, cancel),
        HostRequestKind.ReadNodes when _peers.ReadNodes() is { } list =>
            Ok() with { Data = Encoding.UTF8.GetBytes(NodesFile.Write(list)) },
        HostRequestKind.RemoveNode => await Remove(request.Name, HostIdentity.In(request.Value), cancel),
        HostRequestKind.Stop or HostRequestKind.Dissolve => await Shutdown.Begin(request, cancel),
        HostRequestKind.Inspect => await InspectHere(request, cancel),
        HostRequestKind.Report => await Report(request.Words, cancel),
        _ => new HostAnswer(_settings.Name, HostAnswer.Unsupported),
    };

    private HostAnswer Ok() => new(_settings.Name, HostAnswer.Ok);

    private HostAnswer Failed(string text) => new(_settings.Name, HostAnswer.Failed, text);

    private HostAnswer ListSecrets() => Ok() with
    {
        Data = JsonSerializer.SerializeToUtf8Bytes(
            SecretSharing.ListOf(_settings.StateDirectory), ReplyJson.Default.SecretsReply),
    };

    private HostAnswer CheckAddresses(IReadOnlyList<string> addresses)
    {
        var own = LocalAddresses.All();
        return addresses.FirstOrDefault(text => AddressText.ParseWithZone(text) is not { } address
            || !(own.Contains(address) || IPAddress.IsLoopback(address))) is { } missing
            ? Failed($"No network interface of {_settings.Name} has the new address {missing}.")
            : Ok() with { Words = [.. addresses.Where(IsRemovedWithPrimary)] };
    }

    // The kernel removes a secondary IPv4 address together with the first one of its subnet.
    private static bool IsRemovedWithPrimary(string address)
    {
        static bool Promotes(string device) => KernelFile.Read($"/proc/sys/net/ipv4/conf/{device}/promote_secondaries").Trim() != "0";
        return !address.Contains(':') && !Promotes("all") && Netlink.List(out _).Any(
            one => one.IsSecondary && one.Address.ToString() == address && !Promotes(LeasedAddress.NameOf(one.Device)));
    }

    // A refused connection counts as success, because the other daemon may not listen on its new address yet.
    private async Task<HostAnswer> ReachAddresses(IReadOnlyList<string> addresses, CancellationToken cancel)
    {
        var results = await Task.WhenAll(
            from text in addresses.Take(NodeList.MaxNodes)
            let target = EndpointText.Endpoint(text, _peers.ReadNodes()?.Port ?? 0)
            where target is not null
            select NetworkProbe.Run(target, null, s_reachTimeout, cancel));
        return Array.Find(results, result => result.IsUnreachable).Failure is { } failure
            ? Failed($"{failure}.") : Ok();
    }

    private async Task<HostAnswer> Remove(string name, HostIdentity? host, CancellationToken cancel)
    {
        var view = _node.View;
        if (view.Epoch is not EpochState.Active epoch || MemberList.Of(view.Cib.Configuration) is not { } members)
        {
            return Failed($"{_settings.Name} has no quorum, so it cannot remove {name} from the cluster.");
        }

        if (members.Find(name) is not { IsLeaving: false } member)
        {
            return Ok();
        }

        if (host is not null
            && AdmissionRules.MayBeCopy(view.Cib, name, member.Id, host, view.Duplicates.GetValueOrDefault(name)))
        {
            return new HostAnswer(_settings.Name, HostAnswer.Duplicate);
        }

        var decision = MemberRequestRules.Remove(view.Cib, members, name, epoch.Members, $"an administrator ran 'ha cluster leave' on {name}");
        return decision.Change is not { } change ? Failed(decision.Refusal)
            : await _node.Propose(change, name, ApiLimits.ChangeDeadline, cancel) is ChangeOutcome.Ok ? Ok()
            : Failed($"The cluster did not confirm the removal of {name}, which may still take effect. Check 'ha status' on {_settings.Name}.");
    }

    // A child process collects the report, so that a long journal does not stay in the daemon's memory.
    private async Task<HostAnswer> Report(IReadOnlyList<string> range, CancellationToken cancel)
    {
        await _reportSlot.WaitAsync(cancel);
        var path = Path.Combine(Path.GetDirectoryName(_settings.Socket)!, "report.tar.gz");
        try
        {
            string[] times = range is [var from, var to] ? [$"--from={from}", $"--to={to}"] : [];
            var (code, _, errors) = await BackgroundProcess.Run(
                ["report", path, "--local", "--quiet", "--socket", _settings.Socket, .. times.Where(word => word[^1] != '=')],
                input: "", cancel);
            return code != 0 ? Failed(errors.Trim())
                : new FileInfo(path).Length > MaxReportBytes ? Failed("The support bundle is too large to transfer between nodes. A shorter time range (--from and --to) makes it smaller.")
                : Ok() with { Data = await File.ReadAllBytesAsync(path, cancel) };
        }
        finally
        {
            File.Delete(path);
            _reportSlot.Release();
        }
    }
}
