using System.Net;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Checks;
using Ha.Resources.Linux;
using Ha.Resources.Readiness;
using Ha.Resources.Secrets;

namespace Ha.Balancing;

/// <summary>Runs one balancer on this host: checks its servers, and keeps its nftables table equal to the ruleset for
/// their states. Disposing it leaves the table in place, so traffic keeps flowing while no process runs.</summary>
/// <param name="table">The name of the table.</param>
/// <param name="host">This host's name.</param>
/// <param name="serversOf">Returns the servers, with the states that do not depend on health checks.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Logs a message; the flag is true for a warning.</param>
internal sealed class BalancerRunner(
    string table, string host, Func<Balancer, IEnumerable<ServerStatus>> serversOf, TimeProvider time,
    Action<bool, string> log) : IAsyncDisposable
{
    // How often the table and the routes are compared with what they should be.
    private static readonly TimeSpan s_tick = TimeSpan.FromMilliseconds(500);

    // Lets a burst of changes be handled together.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(2);

    // How long a new configuration waits for the first results of its checks. Servers without one are left out.
    private static readonly TimeSpan s_firstChecks = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly CancellationTokenSource _end = new();
    private readonly Channel<bool> _wakes = Channel.CreateBounded<bool>(1);
    private readonly Dictionary<IPEndPoint, ServerWatch> _watches = [];
    private readonly long _origin = time.GetTimestamp();
    private readonly ConntrackLevel _conntrack = new(KernelFile.Read);
    private Balancer? _balancer;
    private HashSet<string> _inheritedChains = [];
    private Dictionary<IPEndPoint, ServerHealth?> _handedOver = [];
    private (List<ServerStatus> Servers, string Problem) _candidates = ([], "");
    private Task? _loop;
    private Installed? _installed;
    private ClientTraffic _traffic = ClientTraffic.None;
    private long _untranslated;
    private long _failedAt;
    private int _failures;
    private string _error = "";
    private volatile BalancerReport? _report;
    private volatile Observation _readiness = ServerRules.NotRunning;

    /// <summary>Resolves the references among the arguments of check scripts.</summary>
    public SecretStore Secrets { get; init; } = SecretStore.OfHost;

    /// <summary>The state after the last update; null before the first.</summary>
    public BalancerReport? Report => _report;

    /// <summary>Whether this host could serve as the director. The fallback server does not count.</summary>
    public Observation Readiness => _readiness;

    /// <summary>The settings that were last passed to <see cref="Configure"/>.</summary>
    public Balancer Configured => _balancer!;

    /// <summary>Why the rules could not be installed in several consecutive attempts; otherwise empty.</summary>
    public string LastingError => _loop?.Exception?.InnerException is { } fault
        ? $"the balancer stopped after an internal error ({fault.Message}), and no longer updates its forwarding rules; if it does not restart automatically, restart it"
        : Volatile.Read(ref _failures) > 2 ? _error : "";

    /// <summary>Called after each update of <see cref="Report"/>, with true if a regular server is in.</summary>
    public required Action<bool> Updated { get; init; }

    /// <summary>Returns whether an address is announced by BGP.</summary>
    public Func<IPAddress, bool> IsRouted { get; init; } = static _ => false;

    /// <summary>Returns whether another director, or an earlier runner, has forwarded a reply of the service.</summary>
    public Func<Balancer, bool> HasRepliedElsewhere { get; init; } = static _ => false;

    /// <summary>The listen address if the service is known to send UDP replies; otherwise null.</summary>
    public string? ReplyingService { get; private set; }

    /// <summary>Finds the tables of removed balancers.</summary>
    public required StrayTables Strays { get; init; }

    /// <summary>Requests an update soon, because the result of <c>serversOf</c> may have changed.</summary>
    public void Wake() => _wakes.Writer.TryWrite(true);

    /// <summary>Takes over the servers' health from the disposed runner of the same service under its former
    /// name, so that no server is out until its first check.</summary>
    public void InheritHealth(BalancerRunner former) => _handedOver = former._handedOver;

    /// <summary>Starts the balancer or changes its settings, and returns when the rules are installed.</summary>
    /// <param name="balancer">The settings.</param>
    /// <param name="startLimit">How long slow first checks may take while no server has passed one.</param>
    /// <returns>An error message, or empty on success. After an error, the runner keeps trying.</returns>
    public async Task<string> Configure(Balancer balancer, TimeSpan startLimit = default)
    {
        await _gate.WaitAsync();
        try
        {
            if (_balancer is null)
            {
                _inheritedChains = [.. Nftables.Chains(new TableName(balancer.IsIpv6, table))];
            }

            (_balancer, _failures) = (balancer, 0);
            await UpdateWatches(balancer, UpdateCandidates(balancer));
            _handedOver = [];
            await AwaitFirstChecks(s_firstChecks);
            if (startLimit > s_firstChecks && !_watches.Values.Any(watch => watch.Health is { IsGood: true }))
            {
                await AwaitFirstChecks(startLimit - s_firstChecks);
            }

            await Update(balancer);
            _loop ??= Task.Run(Repeat);
            return _error;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Updates the rules now.</summary>
    /// <returns>An error message, or empty if the rules are current.</returns>
    public async Task<string> Refresh()
    {
        await _gate.WaitAsync();
        try
        {
            if (!_end.IsCancellationRequested)
            {
                await Update(_balancer!);
            }

            return _error;
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Ends the UDP flows after the table was deleted. They would otherwise keep their servers for as long as
    /// their clients send.</summary>
    public void EndUdpFlows() =>
        Delete(_installed is null ? null : FlowRules.OfFormerService(_installed.Balancer, null));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await (_loop ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _gate.WaitAsync();
        _handedOver = _watches.ToDictionary(pair => pair.Key, pair => pair.Value.Health);
        await UpdateWatches(_balancer, []);
        _gate.Release();
    }

    private async Task AwaitFirstChecks(TimeSpan limit) =>
        await Task.WhenAll(_watches.Values.Select(watch => watch.Known)).WaitAsync(limit, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task Repeat()
    {
        await using var timer = time.CreateTimer(_ => Wake(), null, s_tick, s_tick);
        while (true)
        {
            await Task.Delay(s_pause, time, _end.Token);
            await _wakes.Reader.ReadAsync(_end.Token);
            await Refresh();
        }
    }

    private async Task Update(Balancer balancer)
    {
        var candidates = UpdateCandidates(balancer);
        await UpdateWatches(balancer, candidates);
        var servers = ServerRules.Decide(
            balancer, candidates, server => _watches[server.Target!].Health,
            server => DirectorHost.RouteTo(server.Target!.Address) ?? LastRouteOf(server));
        servers = DirectorHost.WithoutUnforwarded(balancer, servers);
        if (_failures == 0 || time.GetElapsedTime(_failedAt) >= s_retryPause)
        {
            _error = await Install(balancer, servers);
            (_failures, _failedAt) = _error.Length == 0 ? (0, 0) : (_failures + 1, time.GetTimestamp());
        }

        // After an error, the report shows the servers of the rules that are still in effect.
        var shown = _error.Length > 0 && _installed is not null ? _installed.Servers : servers;
        var (address, now) = (DirectorHost.Inspect(balancer.Listen.Address), time.GetElapsedTime(_origin));
        var problem = address.Problem(balancer, shown, IsRouted(balancer.Listen.Address));
        problem = problem.Length > 0 ? problem : DirectorAddress.SourceProblem(balancer, shown, CheckProbe.SourceFor);
        _readiness = ServerRules.ReadinessOf(servers[..candidates.Count]);
        _traffic = _traffic with { HasReplied = _traffic.HasReplied || HasRepliedElsewhere(balancer) };
        if (address.IsActive && _installed is not null)
        {
            var counters = Nftables.Counters(_installed.Table);
            EndUntranslatedFlows(_installed.Balancer, counters);
            _traffic = _traffic.After(balancer, shown, counters, now);
            (problem, shown) = problem.Length > 0 ? (problem, shown) : _traffic.Report(balancer, shown, now);
        }

        problem = problem.Length == 0 ? ServerRules.CheckProblem(_watches.Values.Select(one => one.Health)) : problem;
        problem = problem.Length == 0 ? _candidates.Problem : problem;
        problem = problem.Length == 0 ? Strays.Problem() : problem;
        problem = problem.Length == 0 ? _conntrack.Problem() : problem;
        var report = new BalancerReport(
            balancer.Id, host, balancer.ListenText, balancer.ForwardText, address.IsActive,
            _error.Length > 0 ? _error : problem,
            [
                .. shown.Select(one => new BalancerServerReport(
                    one.Server.Name, one.Server.Target?.ToString() ?? "", one.Server.Weight,
                    one.State.ToString().ToLowerInvariant(), one.Reason)),
            ]);
        LogChanges(report);
        ReplyingService = _traffic.HasReplied ? balancer.ListenText : null;
        _report = report;
        Updated(!_readiness.Readiness.IsNotReady);
    }

    private List<ServerStatus> UpdateCandidates(Balancer balancer)
    {
        _candidates = DeferredChecks.Apply(serversOf(balancer), _candidates.Servers, CheckScripts.WhyCannotRun);
        return _candidates.Servers;
    }

    private ServerRoute LastRouteOf(Server server) =>
        _installed?.Servers.Exists(one => one.IsLocal && one.Server == server) == true
            ? ServerRoute.Local : ServerRoute.OnLink;

    // Checks exactly the servers that would otherwise be in. One that returns must pass a new check first.
    private async Task UpdateWatches(Balancer? balancer, List<ServerStatus> servers)
    {
        var wanted = servers.Where(one => one is { State: ServerState.In, Server.Check: not null })
            .ToDictionary(one => one.Server.Target!, one => one.Server);
        foreach (var (target, watch) in _watches.ToList())
        {
            if (wanted.GetValueOrDefault(target) is var server && server != watch.Server)
            {
                _watches.Remove(target);
                await watch.DisposeAsync();
                if (server is not null)
                {
                    _watches[target] = Watch(balancer!, server, watch.Health);
                }
            }
        }

        foreach (var (target, server) in wanted.Where(pair => !_watches.ContainsKey(pair.Key)))
        {
            _watches[target] = Watch(balancer!, server, _handedOver.GetValueOrDefault(target));
        }
    }

    private ServerWatch Watch(Balancer balancer, Server server, ServerHealth? health) => new(
        balancer.Id, server, health, _installed is null && _inheritedChains.Contains(Ruleset.MarkerOf(server)), time,
        Wake, () => _readiness.Readiness.IsNotReady, Secrets);

    private async Task<string> Install(Balancer balancer, List<ServerStatus> servers)
    {
        var (name, before) = (new TableName(balancer.IsIpv6, table), _installed);
        if (before is null && servers.Exists(one => one.State == ServerState.Checking)
            && Nftables.Fingerprint(name) is [_, ..])
        {
            // The rules of the previous process stay until the first checks have ended.
            return "";
        }

        var isIntact = before is not null && (Nftables.Fingerprint(before.Table) is not { } found
            || (found.Length > 0 && found == before.Fingerprint));
        if (isIntact && before!.Balancer == balancer && before.Servers.SequenceEqual(servers))
        {
            return "";
        }

        var ruleset = new Ruleset(name, balancer, servers);
        if (isIntact && before!.Script == ruleset.Script)
        {
            _installed = before with { Balancer = balancer, Servers = servers };
        }
        else if (await Nftables.Install(name, ruleset) is [_, ..] error)
        {
            return error;
        }
        else
        {
            _installed = new Installed(name, balancer, servers, ruleset.Script, Nftables.Fingerprint(name));
            ForgetFormerService(before?.Balancer, balancer);
            if (before is { Fingerprint: not null } && !isIntact)
            {
                log(true, $"Restored the nftables table {name}, which another program had changed or removed.");
            }
        }

        Delete(FlowRules.OfServersTakenOut(balancer, servers, before?.Servers ?? []));
        Delete(FlowRules.UnansweredAttempts(balancer, servers, before?.Servers ?? []));
        return before?.Table == name ? "" : Nftables.Delete(other => other.Name == table && other != name);
    }

    private void ForgetFormerService(Balancer? former, Balancer balancer)
    {
        var isChanged = former is null
            ? _inheritedChains.Count > 0 && !_inheritedChains.Contains(Ruleset.MarkerOf(balancer.Forward))
            : (former.ListenText, former.Forward) != (balancer.ListenText, balancer.Forward);
        if (isChanged)
        {
            _traffic = ClientTraffic.None;
            Delete(FlowRules.OfFormerService(former ?? balancer, balancer));
        }
    }

    private void EndUntranslatedFlows(Balancer balancer, Dictionary<string, long> counters)
    {
        if (counters.TryGetValue(Ruleset.UntranslatedCounter, out var count) && count != _untranslated)
        {
            _untranslated = count;
            Delete(FlowRules.Untranslated(balancer));
        }
    }

    private void Delete(Flows? flows)
    {
        if (flows is not null && NatConnections.Delete(flows) is not 0 and var code)
        {
            log(true, $"Cannot delete connection tracking entries ({Marshal.GetPInvokeErrorMessage(code)}). Existing connections may keep going to a backend server that was taken out of rotation.");
        }
    }

    private void LogChanges(BalancerReport report)
    {
        if (report.Problem.Length > 0 && report.Problem != _report?.Problem)
        {
            log(true, $"The load balancer cannot forward traffic as configured: {report.Problem}.");
        }

        foreach (var server in report.Servers.Where(server => server.State != "checking"
            && _report?.Servers.Any(old => (old.Name, old.State) == (server.Name, server.State)) != true))
        {
            log(
                server.State is "failing" or "unreachable",
                server.State == BalancerServerReport.In ? $"Backend server '{server.Name}' is in service and gets new connections."
                    : $"Backend server '{server.Name}' is {server.State}: {server.Reason}.");
        }
    }

    private sealed record Installed(
        TableName Table, Balancer Balancer, List<ServerStatus> Servers, string Script, string? Fingerprint);
}
