using System.Globalization;
using System.Runtime.InteropServices;
using System.Threading.Channels;
using Ha.Resources.Agents;
using Ha.Resources.Checks;
using Ha.Resources.Linux.Processes;
using Ha.Vrrp.Config;
using Ha.Vrrp.Protocol;
using Ha.Vrrp.Track;

namespace Ha.Vrrp.Notify;

/// <summary>Runs notify scripts and sends alerts on role changes. A router's scripts run in order: each starts after
/// the previous one has exited or timed out.</summary>
public sealed class RoleNotifier : IAsyncDisposable
{
    // The queue size per router. Further notifications are dropped and logged.
    private const int MaxQueued = 256;

    // How many of a router's scripts without a timeout may still be running when the next one starts.
    private const int MaxUnfinished = 16;

    // How long the next script waits for one without a timeout.
    private static readonly TimeSpan s_orderLimit = TimeSpan.FromSeconds(10);

    // The timeout that stands for none. Timers accept at most about 24 days.
    private static readonly TimeSpan s_unlimited = TimeSpan.FromDays(20);

    private readonly ResolvedVrrpConfig _config;
    private readonly Action<string> _log;
    private readonly Channel<RoleChange>[] _programs;
    private readonly RoleAlerts _alerts;
    private readonly List<Task> _running = [];

    /// <summary>Starts the background tasks.</summary>
    /// <param name="config">The VRRP configuration, with the notify scripts and alert recipients.</param>
    /// <param name="host">This host's name.</param>
    /// <param name="log">Writes a log message.</param>
    public RoleNotifier(ResolvedVrrpConfig config, string host, Action<string> log)
    {
        (_config, _log) = (config, log);
        _alerts = new RoleAlerts(config.Alerts, host, log);
        _programs = [.. config.Routers.Select(_ => Channel.CreateBounded<RoleChange>(MaxQueued))];
        for (var router = 0; router < _programs.Length; router++)
        {
            if (HasNotifyScript(config.Routers[router].Source))
            {
                _running.Add(CallInOrder(config.Routers[router].Source, _programs[router].Reader));
            }
        }
    }

    /// <summary>Queues a role change for the router's scripts and the alert recipients without blocking.</summary>
    public void Enqueue(int router, RoleChange change)
    {
        if (HasNotifyScript(_config.Routers[router].Source) && !_programs[router].Writer.TryWrite(change))
        {
            _log($"Skipped the notify script of '{change.Router}', because {MaxQueued} calls are already queued: {change.Describe()}");
        }

        _alerts.Enqueue(change);
    }

    /// <summary>Waits until all queued scripts and alerts have finished.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _programs)
        {
            channel.Writer.Complete();
        }

        await Task.WhenAll(_running);
        await _alerts.DisposeAsync();
    }

    private async Task CallInOrder(VrrpRouter router, ChannelReader<RoleChange> changes)
    {
        var unfinished = new List<Task>();
        await foreach (var change in changes.ReadAllAsync())
        {
            foreach (var command in CommandsOf(router, change))
            {
                unfinished.RemoveAll(task => task.IsCompleted);
                unfinished.Add(CallAndLog(router, command, change));
                var limit = router.NotifyTimeout > TimeSpan.Zero ? Timeout.InfiniteTimeSpan : s_orderLimit;
                await unfinished[^1].WaitAsync(limit, TimeProvider.System)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (unfinished.Count > MaxUnfinished)
                {
                    _ = await Task.WhenAny(unfinished);
                }
            }
        }
    }

    private async Task CallAndLog(VrrpRouter router, IReadOnlyList<string> command, RoleChange change)
    {
        if (await Call(router, command) is { Length: > 0 } problem)
        {
            _log($"The notify script of '{change.Router}' (role change from {RoleChange.RoleName(change.From)} to {RoleChange.RoleName(change.To)}) failed: {problem}");
        }
    }

    private static bool HasNotifyScript(VrrpRouter router) => !router.Notify.IsEmpty || router.NotifyOf.Count > 0;

    // The script for the specific role runs first, then the general notify script.
    private static IEnumerable<IReadOnlyList<string>> CommandsOf(VrrpRouter router, RoleChange change)
    {
        if (change is { IsStopping: true, To: VirtualRouterRole.Backup } && !router.NotifiesBackupOnStop)
        {
            yield break;
        }

        var role = RoleChange.RoleName(change.To);
        if (router.NotifyOf.TryGetValue(role, out var own))
        {
            yield return [.. own];
        }

        var priority = change.Priority.ToString(CultureInfo.InvariantCulture);
        if (!router.Notify.IsEmpty)
        {
            yield return router.IsNotifiedAsKeepalived
                ? [.. router.Notify, "INSTANCE", change.Router, KeepalivedWord(role), priority]
                : [.. router.Notify, change.Router, RoleChange.RoleName(change.From), role, priority];
        }
    }

    private static string KeepalivedWord(string role) => role switch
    {
        "active" => "MASTER",
        "backup" => "BACKUP",
        "fault" => "FAULT",
        _ => "STOP",
    };

    private static async Task<string> Call(VrrpRouter router, IReadOnlyList<string> arguments)
    {
        if (ScriptAccount.Prepare(router.NotifyUser, arguments, out var command) is { Length: > 0 } refusal)
        {
            return refusal;
        }

        var timeout = router.NotifyTimeout > TimeSpan.Zero ? router.NotifyTimeout : s_unlimited;
        var end = await ChildProcess.Run(
            command[0], command, NotifyEnvironment.Minimal, "", timeout, CancellationToken.None, 1024);
        return end.ExitCode == 0 ? ""
            : end.SpawnError != 0 ? $"{arguments[0]} cannot be started ({Marshal.GetPInvokeErrorMessage(end.SpawnError)})"
            : end.TimedOut ? $"timed out after {timeout.TotalSeconds} s and was killed"
            : $"exited with status {end.ExitCode}{(end.Errors.Trim() is { Length: > 0 } errors ? $" ({SafeText.Of(errors)})" : "")}";
    }
}
