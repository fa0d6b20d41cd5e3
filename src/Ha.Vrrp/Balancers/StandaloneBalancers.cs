using System.Text.Json;
using Akka.Event;
using Ha.Balancing;
using Ha.Hocon;
using Ha.Resources.Linux;
using Ha.Vrrp.Daemon;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Balancers;

/// <summary>The load balancers of <c>ha vrrp run</c>. They run in the guard process, where their checks cannot delay
/// advertisements. Without balancers, this class opens nothing.</summary>
/// <param name="host">This host's name.</param>
/// <param name="control">The path of the VRRP process's control socket, which identifies the service.</param>
/// <param name="log">The log.</param>
internal sealed class StandaloneBalancers(string host, string control, ConsoleLog log)
{
    private readonly SemaphoreSlim _gate = new(1, 1);
    private readonly SortedDictionary<string, BalancerRunner> _runners = new(StringComparer.Ordinal);
    private readonly string _prefix = $"ha_vrrp_lb_{TableName.Hash(Path.GetFullPath(control))}_";

    // The drained servers, one BALANCER/SERVER on each line. The file also shows that tables may exist.
    private readonly string _drainedFile = $"{control}.drained";
    private readonly UnreadyFile _unready = new(control);
    private volatile HashSet<string> _drained = [];
    private volatile List<string> _tables = [];
    private BalancerControl? _control;

    /// <summary>True if there may be tables to remove.</summary>
    public bool IsInUse => _control is not null;

    /// <summary>Returns the path of the balancers' control socket.</summary>
    public static string SocketOf(string control) => $"{control}.balancers";

    /// <summary>Runs exactly these balancers, and removes the tables of earlier ones.</summary>
    /// <returns>An error message for each balancer whose rules could not be installed.</returns>
    /// <exception cref="LinkException">The control socket cannot be created, and nothing was changed.</exception>
    public Task<List<string>> Configure(IReadOnlyList<Balancer> balancers) => Locked<List<string>>(async () =>
    {
        if (_control is null)
        {
            if (balancers.Count == 0 && !File.Exists(_drainedFile))
            {
                return [];
            }

            _control = OpenControl();
            _drained = RegularFile.Read(_drainedFile, HoconDocument.MaxBytes, out var read).Length == 0
                ? [.. BomText.Of(read!.Bytes).Split('\n')] : [];
        }

        var stopped = await StopRunners(id => balancers.All(balancer => balancer.Id != id));
        foreach (var balancer in balancers)
        {
            if (stopped.Find(runner => runner.Configured.ListenText == balancer.ListenText) is { } former)
            {
                RunnerOf(balancer.Id).InheritHealth(former);
            }
        }

        var tables = balancers.Select(balancer => TableName.Of(_prefix, balancer.Id)).ToList();
        _tables = [.. _tables.Union(tables)];
        var saved = Save([.. _drained.Intersect(balancers.SelectMany(
            balancer => balancer.Servers.Select(server => KeyOf(balancer.Id, server.Name))))]);
        var errors = await Task.WhenAll(balancers.Select(async balancer =>
            await RunnerOf(balancer.Id).Configure(balancer) is [_, ..] error ? $"Balancer '{balancer.Id}': {error}." : ""));

        // Last, so that a renamed balancer has rules at all times.
        var removed = Nftables.Delete(table => IsOurs(table) && !tables.Contains(table.Name));
        _tables = tables;
        stopped.FindAll(runner => !balancers.Any(one =>
                (one.ListenText, one.Forward) == (runner.Configured.ListenText, runner.Configured.Forward)))
            .ForEach(runner => runner.EndUdpFlows());
        return [.. errors.Append(saved).Append(removed).Where(error => error.Length > 0)];
    });

    /// <summary>Stops the checks and, unless <paramref name="keepsRules"/> is true, removes the rules.</summary>
    public async Task Stop(bool keepsRules)
    {
        if (_control is null)
        {
            return;
        }

        await _control.DisposeAsync();
        var stopped = await StopRunners(_ => true);
        if (keepsRules)
        {
            return;
        }

        if (Nftables.Delete(IsOurs) is [_, ..] error)
        {
            log.Write(LogLevel.ErrorLevel, "balancer", error);
        }

        stopped.ForEach(runner => runner.EndUdpFlows());
    }

    /// <summary>Removes the rules left by a restart or a crash, unless another process runs this service.</summary>
    public async Task RemoveLeftRules()
    {
        try
        {
            _control = File.Exists(_drainedFile) ? OpenControl() : null;
        }
        catch (LinkException)
        {
            return;
        }

        await Stop(keepsRules: false);
    }

    private static string KeyOf(string balancer, string server) => $"{balancer}/{server}";

    private static string Answer(string error) =>
        JsonSerializer.Serialize(new VrrpAnswer(error.Length == 0, error), VrrpJson.Default.VrrpAnswer);

    private BalancerControl OpenControl() => new(SocketOf(control), request => Locked(() => Handle(request)));

    private bool IsOurs(TableName table) => table.Name.StartsWith(_prefix, StringComparison.Ordinal);

    private async Task<T> Locked<T>(Func<Task<T>> work)
    {
        await _gate.WaitAsync();
        try
        {
            return await work();
        }
        finally
        {
            _gate.Release();
        }
    }

    private BalancerRunner RunnerOf(string id) => _runners.GetValueOrDefault(id) ?? (_runners[id] = new BalancerRunner(
        TableName.Of(_prefix, id), host,
        balancer => balancer.Servers.Select(server =>
            ServerRules.WithDrain(new ServerStatus(server), _drained.Contains(KeyOf(id, server.Name)))),
        TimeProvider.System,
        (isWarning, text) => log.Write(isWarning ? LogLevel.WarningLevel : LogLevel.InfoLevel, $"balancer {id}", text))
    {
        Updated = hasServers => SetUnready(id, !hasServers),
        Strays = new StrayTables(table => IsOurs(table) && !_tables.Contains(table.Name), TimeProvider.System),
    });

    private void SetUnready(string id, bool isListed) =>
        _unready.Set(id, isListed, text => log.Write(LogLevel.WarningLevel, $"balancer {id}", text));

    private async Task<List<BalancerRunner>> StopRunners(Func<string, bool> matches)
    {
        var stopped = new List<BalancerRunner>();
        foreach (var id in _runners.Keys.Where(matches).ToList())
        {
            _runners.Remove(id, out var runner);
            await runner!.DisposeAsync();
            SetUnready(id, isListed: false);
            stopped.Add(runner);
        }

        return stopped;
    }

    private async Task<string> Handle(VrrpRequest request)
    {
        if (request.Do == "show")
        {
            var reply = new BalancersReply([.. _runners.Values.Select(one => one.LastingError is [_, ..] lasting
                ? one.Report! with { Problem = lasting } : one.Report!)]);
            return JsonSerializer.Serialize(reply, VrrpJson.Default.BalancersReply);
        }

        if (request is not { Do: "drain" or "undrain", Balancer: { } id, Server: { } server }
            || !_runners.TryGetValue(id, out var runner) || runner.Report!.Servers.All(one => one.Name != server))
        {
            return Answer("There is no such load balancer or backend server. Run 'ha vrrp balancers' to list them.");
        }

        if (runner.Configured.Servers.All(one => one.Name != server))
        {
            return Answer("The fallback server cannot be drained. Remove the balancer's setting 'fallback' from the configuration file instead.");
        }

        var key = KeyOf(id, server);
        var error = Save([.. request.Do == "drain" ? _drained.Append(key) : _drained.Where(other => other != key)]);
        return Answer(error.Length > 0 ? error
            : await runner.Refresh() is [_, ..] failure ? $"The change to the list of drained servers was saved, but is not in effect yet: {failure}. The load balancer keeps retrying." : "");
    }

    // Changes the drained servers only if they can be saved, because a restart would otherwise undo the change.
    private string Save(HashSet<string> drained)
    {
        try
        {
            File.WriteAllLines($"{_drainedFile}.new", drained.Order(StringComparer.Ordinal));
            File.Move($"{_drainedFile}.new", _drainedFile, overwrite: true);
            _drained = drained;
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"Nothing was changed, because the load balancer cannot save its list of drained backend servers ({e.Message}).";
        }
    }
}
