using System.Security.Cryptography;
using System.Text;
using Ha.Databases;
using Ha.Databases.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Server;

/// <summary>Makes the database's scheduled events (CREATE EVENT) run on the primary only, also after a
/// failover.</summary>
/// <remarks>Replicas run without the event scheduler. They store every replicated event as "disabled on the replica",
/// whether or not it is enabled on the primary. The primary therefore records the state of each event in a cluster
/// option, from which its successor restores it.</remarks>
internal sealed class ScheduledEvents(MariadbServer server)
{
    private const string Option = "events";
    private const string SchedulerOn = "on";

    // Limits the size of the cluster option.
    private const int MaxEvents = 1000;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly PeriodicCheck<(string? States, string Problem)> _check =
        new(server.Time, s_interval, (null, ""), MariadbServer.IsExpected);

    private volatile bool _isRestored;
    private volatile bool _mustStartScheduler;

    /// <summary>A warning about events that do not run because their state is unknown.</summary>
    public IReadOnlyList<SettingDrift> Drifts { get; private set; } = [];

    /// <summary>Resets the state for a new role.</summary>
    public void Reset(bool isPromoted)
    {
        _check.Reset();
        (_isRestored, _mustStartScheduler, Drifts) = (false, isPromoted, []);
    }

    /// <summary>Restores the events once after a promotion, and then keeps the recorded states up to date.</summary>
    public async Task Lead(CancellationToken cancel)
    {
        var (states, problem) = _check.Poll(Check);
        Drifts = problem.Length == 0 ? [] : [new SettingDrift(Option, problem, CanRestore: false)];
        if (states is not null)
        {
            await server.Facts.UpdateOption(Option, _ => states, cancel);
        }
    }

    private async Task<(string? States, string Problem)> Check()
    {
        var events = await server.QueryRows(
            $"select event_schema, event_name, definer, status from information_schema.events order by 1, 2 limit {MaxEvents}",
            CancellationToken.None);
        if (events is null)
        {
            return (null, "");
        }

        if (!_isRestored)
        {
            await Restore(events, server.Facts.Option(Option).Split(','));
            _isRestored = true;
            return (null, "");
        }

        var unknown = events.Where(IsReplicated).Select(row => $"{row[0]}.{row[1]}").Take(3).ToList();
        var states = events.Where(row => !IsReplicated(row)).Select(row => KeyOf(row, isEnabled: row[3] == "ENABLED"));
        return (
            string.Join(',', server.LastStatus is { IsSchedulerOn: true } ? states.Prepend(SchedulerOn) : states),
            unknown.Count == 0 ? "" : SafeText.Of(
                $"the scheduled SQL events {string.Join(", ", unknown)} do not run, because they were created while another node was the primary. "
                + "On the primary, use ALTER EVENT to enable them, or to disable them if they are not meant to run"));
    }

    private async Task Restore(IReadOnlyList<string[]> events, string[] recorded)
    {
        // ALTER EVENT replaces the definer unless the statement names it.
        var statements = events.Where(IsReplicated)
            .Where(row => recorded.Contains(KeyOf(row, isEnabled: true)) || recorded.Contains(
                KeyOf(row, isEnabled: false)))
            .Select(row => $"alter definer = {AccountOf(row[2])} event {NameOf(row[0])}.{NameOf(row[1])} "
                + (recorded.Contains(KeyOf(row, isEnabled: true)) ? "enable" : "disable"))
            .ToList();
        if (statements.Count > 0)
        {
            using var side = await MariadbSession.Open(server.Settings, server.Account);
            await side.Execute($"set session sql_log_bin = 0; {string.Join("; ", statements)}", s_timeout, CancellationToken.None);
        }

        var configured = _mustStartScheduler && !recorded.Contains(SchedulerOn)
            ? server.Programs.StartedWith ?? await server.Programs.ConfiguredOptions(CancellationToken.None) : null;
        if (_mustStartScheduler && (configured is null || server.Programs.Dialect.RunsEvents(configured)))
        {
            await server.Execute("set global event_scheduler = ON", CancellationToken.None);
            await server.QueryStatus(CancellationToken.None);
        }
    }

    // MariaDB and MySQL before 8.2 call this status SLAVESIDE_DISABLED, later versions REPLICA_SIDE_DISABLED.
    private static bool IsReplicated(string[] row) => row[3].EndsWith("SIDE_DISABLED", StringComparison.Ordinal);

    private static string KeyOf(string[] row, bool isEnabled) => (isEnabled ? "+" : "-")
        + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{row[0]}\0{row[1]}")), 0, 6);

    private static string NameOf(string name) => $"`{name.Replace("`", "``", StringComparison.Ordinal)}`";

    // A role has no host part.
    private static string AccountOf(string definer) =>
        definer.LastIndexOf('@') is var at && at >= 0 && at < definer.Length - 1
        ? $"{NameOf(definer[..at])}@{NameOf(definer[(at + 1)..])}" : NameOf(definer.TrimEnd('@'));
}
