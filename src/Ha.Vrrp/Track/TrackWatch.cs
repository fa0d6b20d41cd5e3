using System.Globalization;
using System.Text;
using Ha.Hocon;
using Ha.Resources.Checks;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;

namespace Ha.Vrrp.Track;

/// <summary>Runs the health checks that virtual routers track and reports the results for each router. The checks
/// run outside the real-time threads, and one that hangs does not delay the others.</summary>
public sealed class TrackWatch : IAsyncDisposable
{
    private const uint LinkGroup = 1;
    private const int MaxFileBytes = 1024;
    private static readonly TimeSpan s_linkWait = TimeSpan.FromMilliseconds(500);

    private readonly ResolvedVrrpConfig _config;
    private readonly TrackState?[] _states;
    private readonly Action<int, int, int> _report;
    private readonly Action<string> _log;
    private readonly CancellationTokenSource _end = new();
    private readonly Lock _gate = new();
    private readonly List<Task> _running = [];
    private readonly Dictionary<string, int> _processes = new(StringComparer.Ordinal);

    /// <summary>Prepares the checks without running them.</summary>
    /// <param name="config">The VRRP configuration, with the routers and their checks.</param>
    /// <param name="report">Called with a router's index, its fault count and its priority adjustment.</param>
    /// <param name="log">Writes a log message.</param>
    public TrackWatch(ResolvedVrrpConfig config, Action<int, int, int> report, Action<string> log)
    {
        (_config, _report, _log) = (config, report, log);
        _states = new TrackState?[config.Checks.Count];
    }

    /// <summary>The state of each check, in the order of <see cref="ResolvedVrrpConfig.Checks"/>; null for a check that
    /// has no result yet.</summary>
    public IReadOnlyList<TrackState?> States
    {
        get
        {
            lock (_gate)
            {
                return [.. _states];
            }
        }
    }

    /// <summary>Returns the states for a new configuration while this one is still running. An unchanged check
    /// keeps its state. A new or changed one runs once.</summary>
    public async Task<IReadOnlyList<TrackState?>> StatesFor(ResolvedVrrpConfig next)
    {
        await using var watch = new TrackWatch(next, static (_, _, _) => { }, _log);
        var known = _config.Checks.Select(check => check with { Origin = default }).Zip(States).ToList();
        await watch.RunInitialChecks(
            [.. next.Checks.Select(check => known.Find(old => old.First == check with { Origin = default }).Second)]);
        return watch.States;
    }

    /// <summary>Runs every check once and reports the results, so that a failing member never becomes active at
    /// startup.</summary>
    /// <param name="known">The states of the checks that need not run; null for none.</param>
    public async Task RunInitialChecks(IReadOnlyList<TrackState?>? known = null)
    {
        known?.ToArray().CopyTo(_states, 0);
        await Task.WhenAll(
            Enumerable.Range(0, _config.Checks.Count).Where(index => known?[index] is null).Select(RunCheck));
        for (var router = 0; router < _config.Routers.Count; router++)
        {
            Report(router);
        }
    }

    /// <summary>Starts running the checks in the background until this object is disposed.</summary>
    public void Start()
    {
        for (var check = 0; check < _config.Checks.Count; check++)
        {
            if (_config.Checks[check].Interface.Length == 0)
            {
                _running.Add(Repeat(check));
            }
        }

        if (_config.Checks.Any(check => check.Interface.Length > 0))
        {
            _running.Add(Task.Factory.StartNew(
                WatchLinks, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await Task.WhenAll(_running);
        _end.Dispose();
    }

    private async Task Repeat(int index)
    {
        using var timer = new PeriodicTimer(_config.Checks[index].Interval);
        try
        {
            while (await timer.WaitForNextTickAsync(_end.Token))
            {
                await RunCheck(index);
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed; stop repeating.
        }
    }

    // A netlink notification only triggers the check. The link state itself is then read from sysfs.
    private void WatchLinks()
    {
        using var netlink = new NetlinkSocket(LinkGroup);
        while (!_end.IsCancellationRequested)
        {
            if (LinkSignal.WaitFor(netlink.Descriptor, s_linkWait))
            {
                while (!netlink.TakeEvents(out var isOverrun).IsEmpty || isOverrun)
                {
                }
            }

            for (var index = 0; index < _config.Checks.Count; index++)
            {
                if (_config.Checks[index].Interface is { Length: > 0 } name)
                {
                    RecordResult(index, LinkDevice.IsRunning(name), 0);
                }
            }
        }
    }

    private async Task RunCheck(int index)
    {
        var check = _config.Checks[index];
        if (check.Interface.Length > 0)
        {
            RecordResult(index, LinkDevice.IsRunning(check.Interface), 0);
        }
        else if (check.Process.Length > 0)
        {
            RecordResult(index, IsRunning(check.Process), 0);
        }
        else if (check.File.Length > 0)
        {
            var exists = Path.Exists(check.File);
            var value = exists ? NumberOf(check.File) : check.IfMissing;
            var reason = value is { } number ? number == 0 ? "" : $"{check.File} contains {number}, and only 0 means success"
                : $"{check.File} {(exists ? "does not contain a number" : "does not exist")}";
            RecordResult(index, value == 0, value ?? 1, reason);
        }
        else
        {
            var result = check.Target is { } target
                ? await NetworkProbe.Run(target, check.Http, check.Timeout, _end.Token)
                : await ScriptProbe.Run(
                    check.Command, ScriptAccount.OfTrackScript(check.User, check.Command), NotifyEnvironment.Minimal,
                    check.Timeout, _end.Token);
            if (!_end.IsCancellationRequested)
            {
                RecordResult(index, result.IsGood, 0, result.Failure);
            }
        }
    }

    private void RecordResult(int index, bool isGood, int value, string reason = "")
    {
        TrackState? before;
        TrackState after;
        lock (_gate)
        {
            before = _states[index];
            after = TrackVerdict.Update(_config.Checks[index], before, isGood, value);
            _states[index] = after;
        }

        if (before is { } old && old.IsGood == after.IsGood && old.Value == after.Value)
        {
            return;
        }

        if (before is null ? !after.IsGood : before.Value.IsGood != after.IsGood)
        {
            _log($"Check '{_config.Checks[index].Id}' is {(after.IsGood ? "passing" : "failing")}{(reason.Length > 0 ? $": {reason}" : "")}");
        }

        for (var router = 0; router < _config.Routers.Count && before is not null; router++)
        {
            if (_config.Routers[router].Checks.Contains(index))
            {
                Report(router);
            }
        }
    }

    private void Report(int router)
    {
        List<(VrrpCheck, TrackState)> known = [];
        lock (_gate)
        {
            foreach (var check in _config.Routers[router].Checks)
            {
                if (_states[check] is { } state)
                {
                    known.Add((_config.Checks[check], state));
                }
            }
        }

        var (faults, weight) = TrackVerdict.Sum(known);
        _report(router, faults, weight);
    }

    private bool IsRunning(string name)
    {
        lock (_processes)
        {
            if (_processes.TryGetValue(name, out var pid) && NameOf(pid) == name)
            {
                return true;
            }

            foreach (var directory in Directory.EnumerateDirectories("/proc"))
            {
                if (int.TryParse(Path.GetFileName(directory), NumberStyles.None, CultureInfo.InvariantCulture, out pid)
                    && NameOf(pid) == name)
                {
                    _processes[name] = pid;
                    return true;
                }
            }

            return false;
        }
    }

    // The kernel truncates comm to 15 characters, so take a longer name from the command line.
    private static string NameOf(int pid)
    {
        try
        {
            var name = File.ReadAllText($"/proc/{pid}/comm").TrimEnd('\n');
            return name.Length < 15 ? name
                : Path.GetFileName(File.ReadAllText($"/proc/{pid}/cmdline").Split('\0')[0]) is { Length: > 0 } whole ? whole : name;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    // The file may contain anything or be replaced by a FIFO, so the read is limited in size and never blocks.
    private static int? NumberOf(string file) =>
        RegularFile.Read(file, MaxFileBytes, out var read).Length == 0
        && int.TryParse(
            Encoding.UTF8.GetString(read!.Bytes).Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture,
                out var number)
            ? number
            : null;
}
