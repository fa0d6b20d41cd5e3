using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>A connected replica, as listed in the primary's INFO output.</summary>
/// <param name="Address">The address that the replica announces.</param>
/// <param name="IsOnline">True if it has finished its initial sync, so that its acknowledgments count.</param>
/// <param name="Acknowledged">The replication offset that it last acknowledged.</param>
public sealed record RedisReplica(string Address, bool IsOnline, ulong Acknowledged)
{
    /// <summary>The time since its last acknowledgment, which it sends every second.</summary>
    public ulong LagSeconds { get; init; }
}

/// <summary>A snapshot of a Redis server's state, parsed from INFO.</summary>
public sealed record RedisStatus
{
    private const ulong PingSlackSeconds = 3;

    /// <summary>The server's <c>run_id</c>, which is unique and changes at each start.</summary>
    public required string RunId { get; init; }

    /// <summary>The ID of the replication history, which a primary shares with its replicas.</summary>
    public string ReplicationId { get; init; } = "";

    /// <summary>True if the server's files have all of its data, apart from the last second of an append-only
    /// file.</summary>
    public bool IsOnDisk { get; init; }

    /// <summary>True if the server has the master role. It accepts writes only if it also has enough
    /// replicas.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>True if the server is a replica that accepts writes from clients.</summary>
    public bool IsWritableReplica { get; init; }

    /// <summary>True if the server reports its state to systemd, which has started it.</summary>
    public bool IsSupervised { get; init; }

    /// <summary>True while the server is loading a dataset, from disk or from a full resync.</summary>
    public bool IsLoading { get; init; }

    /// <summary>The host that the server replicates from; empty for none.</summary>
    public string Source { get; init; } = "";

    /// <summary>The port that the server replicates from.</summary>
    public int SourcePort { get; init; }

    /// <summary>True if the replication link is up: the server has synchronized and is receiving the primary's
    /// writes.</summary>
    public bool IsLinked { get; init; }

    /// <summary>The time since a replica last received anything from its primary.</summary>
    public ulong SilentSeconds { get; init; }

    /// <summary>True while a full resync is in progress.</summary>
    public bool IsSyncing { get; init; }

    /// <summary>The replication offset.</summary>
    public ulong Offset { get; init; }

    /// <summary>True if any database contains keys.</summary>
    public bool HasKeys { get; init; }

    /// <summary>True if the append-only file (AOF) is enabled.</summary>
    public bool IsAofEnabled { get; init; }

    /// <summary>True if a rewrite of the append-only file is running or scheduled. Until the first one has finished,
    /// that file does not have the data.</summary>
    public bool IsRewritingAof { get; init; }

    /// <summary>True if the last AOF write or snapshot failed. The server rejects writes until one succeeds.</summary>
    public bool HasDiskError { get; init; }

    /// <summary>True if the last write to the append-only file failed.</summary>
    public bool HasAofError { get; init; }

    /// <summary>True if the server rejects writes for lack of memory, or is about to.</summary>
    public bool IsOutOfMemory { get; init; }

    /// <summary>The connected replicas.</summary>
    public ValueList<RedisReplica> Replicas { get; init; }

    /// <summary>True if the primary's ping is overdue. Redis reports the link as up until <c>repl-timeout</c>, a minute
    /// by default.</summary>
    /// <param name="period">The value of <c>repl-ping-replica-period</c>.</param>
    public bool HasMissedPing(string period) => SilentSeconds > Number(period) + PingSlackSeconds;

    /// <summary>Parses the output of INFO. Returns null if required fields are missing.</summary>
    public static RedisStatus? Parse(string info)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in info.Split('\n', StringSplitOptions.TrimEntries))
        {
            if (line.IndexOf(':', StringComparison.Ordinal) is var colon and > 0 && line[0] != '#')
            {
                fields[line[..colon]] = line[(colon + 1)..];
            }
        }

        string Field(string name) => fields.GetValueOrDefault(name, "");
        if (Field("run_id").Length == 0 || Field("role") is not ("master" or "slave") || !fields.ContainsKey("master_repl_offset"))
        {
            return null;
        }

        return new RedisStatus
        {
            RunId = Field("run_id"),
            ReplicationId = Field("master_replid"),
            IsOnDisk = Field("aof_enabled") == "1" || Field("rdb_changes_since_last_save") == "0",
            IsPrimary = Field("role") == "master",
            IsWritableReplica = Field("slave_read_only") == "0",
            IsSupervised = Field("process_supervised") == "systemd",
            IsLoading = Field("loading") == "1" || Field("async_loading") == "1",
            Source = Field("master_host"),
            SourcePort = (int)Number(Field("master_port")),
            IsLinked = Field("master_link_status") == "up",
            SilentSeconds = Number(Field("master_last_io_seconds_ago")),
            IsSyncing = Field("master_sync_in_progress") == "1",
            Offset = Number(Field("master_repl_offset")),
            HasKeys = fields.Keys.Any(name => name.StartsWith("db", StringComparison.Ordinal) && char.IsAsciiDigit(name[^1])),
            IsAofEnabled = Field("aof_enabled") == "1",
            IsRewritingAof = Field("aof_rewrite_in_progress") == "1" || Field("aof_rewrite_scheduled") == "1",
            IsOutOfMemory = Number(Field("maxmemory")) is > 0 and var limit
                && Number(Field("used_memory")) >= (limit * 0.99) + Number(Field("mem_not_counted_for_evict"))
                && !CanEvict(Field("maxmemory_policy"), fields.Values),
            HasAofError = Field("aof_enabled") == "1" && Field("aof_last_write_status") == "err",
            HasDiskError = (Field("aof_enabled") == "1" && Field("aof_last_write_status") == "err")
                || Field("rdb_last_bgsave_status") == "err",
            Replicas = fields.Where(pair => pair.Key.StartsWith("slave", StringComparison.Ordinal) && char.IsAsciiDigit(pair.Key[^1]))
                .OrderBy(pair => pair.Key, StringComparer.Ordinal)
                .Select(pair => ReplicaOf(pair.Value)).ToValueList(),
        };
    }

    private static bool CanEvict(string policy, IEnumerable<string> values) =>
        policy.StartsWith("allkeys", StringComparison.Ordinal) || (policy != "noeviction" && values.Any(value =>
            value.StartsWith("keys=", StringComparison.Ordinal)
                && !value.Contains(",expires=0,", StringComparison.Ordinal)));

    // Parses a value such as "ip=10.0.0.2,port=6379,state=online,offset=358,lag=1".
    private static RedisReplica ReplicaOf(string text)
    {
        var fields = text.Split(',').Select(part => part.Split('=', 2)).Where(part => part.Length == 2)
            .ToLookup(part => part[0], part => part[1]);
        string Field(string name) => fields[name].FirstOrDefault("");
        return new RedisReplica(Field("ip"), Field("state") == "online", Number(Field("offset")))
        {
            LagSeconds = Number(Field("lag")),
        };
    }

    private static ulong Number(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
