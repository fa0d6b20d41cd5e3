using System.Globalization;
using Ha.Databases;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Settings;

/// <summary>Finds and restores the settings of a running server that would let it lose acknowledged
/// transactions.</summary>
internal sealed class MariadbDrifts(MariadbServer server)
{
    private const string EventScheduler = "event_scheduler";

    // The variables that change what clients see. All can be set without a restart.
    private static readonly string[] s_compared =
    [
        "sql_mode", "character_set_server", "collation_server", "time_zone", "max_connections", "max_allowed_packet",
        "require_secure_transport", "default_storage_engine", "autocommit", "wait_timeout", "local_infile",
    ];

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    // These checks start a process or log in to another server.
    private static readonly TimeSpan s_slowInterval = TimeSpan.FromSeconds(30);

    private readonly PeriodicCheck<string> _accounts = new(server.Time, s_interval, "", MariadbServer.IsExpected);
    private readonly PeriodicCheck<string?> _digests = new(server.Time, s_interval, null, MariadbServer.IsExpected);
    private readonly PeriodicCheck<string> _outsiders = new(server.Time, s_interval, "", MariadbServer.IsExpected);
    private readonly PeriodicCheck<string> _login = new(server.Time, s_slowInterval, "", MariadbServer.IsExpected);

    private readonly PeriodicCheck<IReadOnlyList<string>?> _options =
        new(server.Time, s_slowInterval, null, MariadbServer.IsExpected);

    private readonly StartedConfiguration _started = new(server, server.Settings.Data);

    private (int Process, IReadOnlyList<string> Options)? _startedWith;
    private string? _otherDomains;
    private string? _password;

    /// <summary>Why the server needs a restart; empty if it does not.</summary>
    public string RestartReason { get; private set; } = "";

    /// <summary>Why a replica could not log in to its primary again; empty if it could. After a switchover, the other
    /// servers could not log in to it either.</summary>
    public string LoginProblem { get; private set; } = "";

    /// <summary>See <see cref="ServerView.Settings"/>.</summary>
    public string? Digests => _digests.Poll(async () => await server.QueryColumn(
        $"select concat_ws('|', {string.Join(", ", s_compared.Select(name => $"@@global.{name}"))})", CancellationToken.None)
        is [var values] ? SettingDigests.Of(s_compared.Zip(values.Split('|')).Concat(BinlogFilters)) : null);

    // A primary with a filter that its replicas lack acknowledges writes that the next switchover loses.
    private IEnumerable<(string Name, string Value)> BinlogFilters =>
        from option in _startedWith?.Options ?? server.Programs.StartedWith ?? []
        from name in MariadbInspection.BinlogFilterOptions
        let value = MariadbPrograms.ValueOf([option], name)
        where value is not null
        select (name.Replace('-', '_'), value);

    /// <summary>True if the server was started with a binlog filter.</summary>
    public bool HasBinlogFilter =>
        _startedWith is { } started && MariadbInspection.BinlogFilter(started.Options).Length > 0;

    /// <summary>True if a primary with these drifts can acknowledge a commit that no replica has.</summary>
    public static bool EndsWaiting(IEnumerable<SettingDrift> drifts) => drifts.Any(drift =>
        drift.Name.EndsWith("_timeout", StringComparison.Ordinal) || drift.Name.Contains("_wait_no_", StringComparison.Ordinal));

    /// <summary>Discards the results for the previous role.</summary>
    public void Reset()
    {
        _accounts.Reset();
        _outsiders.Reset();
        _login.Reset();
        _otherDomains = null;
    }

    /// <summary>Returns the settings that differ from what the role requires.</summary>
    public List<SettingDrift> Of(ServerRole role, MariadbStatus status)
    {
        var drifts = status.Dialect.RequiredSettings.Zip(status.Settings)
            .Where(pair => !pair.Second.Equals(pair.First.Value, StringComparison.OrdinalIgnoreCase)
                && (pair.Second, pair.First.Value) is not ("ON", "1"))
            .Select(pair => new SettingDrift(
                pair.First.Name, $"{pair.First.Name} is {SafeText.Of(pair.Second)} instead of {pair.First.Value}", CanRestore: true))
            .ToList();
        if (role == ServerRole.Standby && status.IsSchedulerOn)
        {
            drifts.Add(new SettingDrift(EventScheduler, "event_scheduler is ON on a replica, where scheduled SQL events could change data. The cluster switches it off", CanRestore: true));
        }

        string[] problems = role == ServerRole.Primary ? ProblemsOfPrimary(status) : ProblemsOfReplica(status);
        drifts.AddRange(problems.Select(problem => new SettingDrift("", problem, CanRestore: false))
            .Append(new SettingDrift("", CheckOptions(), CanRestore: false) { NeedsRestart = true })
            .Where(drift => drift.Problem.Length > 0));
        return drifts;
    }

    /// <summary>Restores a setting. Returns an error message, or empty on success.</summary>
    public Task<string> Restore(SettingDrift drift, CancellationToken cancel) => server.Execute(
        sql => $"set global {drift.Name} = "
            + (drift.Name == EventScheduler ? "OFF" : sql.RequiredSettings.First(one => one.Name == drift.Name).Value),
        cancel);

    private string[] ProblemsOfPrimary(MariadbStatus status)
    {
        var others = GtidText.OtherDomains(status.Logged);
        _otherDomains ??= others;
        return
        [
            _outsiders.Poll(FindOutsiders),
            status.Dialect.ReadOnlyBlocksAll ? "" : _accounts.Poll(FindPrivilegedAccounts),
            others == _otherDomains ? ""
                : "a client writes with a gtid_domain_id other than 0. A failover compares only domain 0, and can lose that client's transactions. Make the client use domain 0",
        ];
    }

    private string[] ProblemsOfReplica(MariadbStatus status)
    {
        if (_password != server.Settings.ReplicationPassword)
        {
            _password = server.Settings.ReplicationPassword;
            _login.Reset();
        }

        // An existing connection survives a change of the password, which would otherwise go unnoticed.
        LoginProblem = status.Source is not { IsRunning: true, Host: var host } ? "" : _login.Poll(async () =>
            await MariadbInspection.LoginError(server.Settings, host, CancellationToken.None) is { Length: > 0 } error
                ? $"the replica is replicating, but a new connection to the primary would fail ({error}). Correct the resource's replication_password parameter" : "");
        return status.Source is not { } source ? [] :
        [
            source.Filters.Length == 0 ? "" : $"the replica skips transactions because of {source.Filters}. Remove that replication filter",

            // Removing the delay can discard the relay log, so only a primary is sure to have those transactions.
            source.Delay == TimeSpan.Zero ? ""
                : $"the replica has {status.Dialect.Delay.Option} = {source.Delay.TotalSeconds:0}, so it applies each transaction that many seconds late, "
                    + $"and cannot be promoted or follow a new primary until it has caught up. To remove the delay, run '{status.Dialect.Delay.RemoveSql}' on the replica. "
                    + "If no primary is running, wait for one first, because that SQL can discard the relay log",
            LoginProblem,
        ];
    }

    // The binlog filters cannot be changed at run time, so the options at the start of the server count.
    private string CheckOptions()
    {
        if (_startedWith is { } known && known.Process != server.Process.Id)
        {
            _startedWith = null;
            _options.Reset();
        }

        var programs = server.Programs;
        if (_options.Poll(async () => await programs.ConfiguredOptions(CancellationToken.None)) is not { } options)
        {
            RestartReason = "";
            return "";
        }

        _startedWith ??= (server.Process.Id, programs.StartedWith ?? options);
        string[] binary = [programs.ServerPath ?? ""];
        RestartReason = !_started.HasChanged(_startedWith.Value.Options.Concat(binary), options.Concat(binary)) ? ""
            : "the database server's configuration files, or the parameter binary, were changed after the server started";
        return MariadbInspection.BinlogFilter(_startedWith.Value.Options);
    }

    private async Task<string> FindPrivilegedAccounts() =>
        await server.QueryColumn(MariadbInspection.PrivilegedAccountsSql, CancellationToken.None) is [_, ..] accounts
            ? MariadbInspection.PrivilegedAccountsText(accounts) : "";

    // Any semi-synchronous replica can acknowledge a commit, but a promotion asks only the nodes.
    private async Task<string> FindOutsiders()
    {
        var facts = server.Facts;
        var hosts = await server.QueryColumn(
            "select distinct host from information_schema.processlist where command like 'Binlog Dump%'", CancellationToken.None);
        var expected = facts.Record?.SyncStandbys.Count(node => node != facts.Cluster.Self) ?? 0;
        if (hosts is null || hosts.Count <= expected)
        {
            return "";
        }

        // SHOW STATUS blocks while a commit waits for a replica, so it gets its own connection.
        using var side = await MariadbSession.Open(server.Settings, server.Account);
        var rows = await side.QueryRows("show global status like 'Rpl_semi_sync_%_clients'", CancellationToken.None);
        var clients = rows.Sum(row => int.TryParse(row[1], CultureInfo.InvariantCulture, out var count) ? count : 0);
        var addresses = facts.Cluster.Nodes.SelectMany(node => (string[])[node, facts.Cluster.AddressOf(node)])
            .ToList();
        var outside = hosts.Select(host => host[..Math.Max(0, host.LastIndexOf(':'))])
            .Where(host => !addresses.Contains(host)).Distinct(StringComparer.Ordinal).ToList();
        return clients <= Math.Max(expected, facts.Record?.SyncStandbys.Count ?? 0) || outside.Count == 0 ? "" : SafeText.Of(
            $"{(outside.Count == 1 ? "a replica" : "at least one of the replicas")} outside the cluster ({string.Join(", ", outside)}) acknowledges commits, so a failover can lose those commits. "
            + $"On {(outside.Count == 1 ? "that replica" : "each of those replicas")}, set {side.Dialect.SemiSyncReplica} = 0 and restart replication");
    }
}
