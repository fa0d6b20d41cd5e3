using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>A server that follows another, as that one sees it.</summary>
/// <param name="Address">Where it says that it is.</param>
/// <param name="IsOnline">It has a whole copy, and what it acknowledges counts.</param>
/// <param name="Acknowledged">How far it has the log, as it said last.</param>
public sealed record RedisReplica(string Address, bool IsOnline, ulong Acknowledged);

/// <summary>What a server says of itself.</summary>
public sealed record RedisLook
{
    /// <summary>Known by nobody else, and another after each start.</summary>
    public required string RunId { get; init; }

    /// <summary>It accepts writes, as far as it has replicas enough.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>It reads its data from the disk, or has half of a copy in its memory.</summary>
    public bool IsLoading { get; init; }

    /// <summary>Whom it follows; empty for nobody.</summary>
    public string Source { get; init; } = "";

    /// <summary>That one's port.</summary>
    public int SourcePort { get; init; }

    /// <summary>It has all that its primary had a moment ago, and gets what comes.</summary>
    public bool IsLinked { get; init; }

    /// <summary>It takes a whole copy.</summary>
    public bool IsSyncing { get; init; }

    /// <summary>How far its log reaches.</summary>
    public ulong Offset { get; init; }

    /// <summary>There is something in it.</summary>
    public bool HasKeys { get; init; }

    /// <summary>It writes each change to its disk, too.</summary>
    public bool IsAppending { get; init; }

    /// <summary>Writing to its disk failed; clients are refused until it works.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Who follows it.</summary>
    public ValueList<RedisReplica> Replicas { get; init; }

    /// <summary>Reads the answer to INFO; null where it is none.</summary>
    public static RedisLook? Parse(string info)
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

        return new RedisLook
        {
            RunId = Field("run_id"),
            IsPrimary = Field("role") == "master",
            IsLoading = Field("loading") == "1" || Field("async_loading") == "1",
            Source = Field("master_host"),
            SourcePort = (int)Number(Field("master_port")),
            IsLinked = Field("master_link_status") == "up",
            IsSyncing = Field("master_sync_in_progress") == "1",
            Offset = Number(Field("master_repl_offset")),
            HasKeys = fields.Keys.Any(name => name.StartsWith("db", StringComparison.Ordinal) && char.IsAsciiDigit(name[^1])),
            IsAppending = Field("aof_enabled") == "1",
            IsStuck = (Field("aof_enabled") == "1" && Field("aof_last_write_status") == "err")
                || Field("rdb_last_bgsave_status") == "err",
            Replicas = fields.Where(pair => pair.Key.StartsWith("slave", StringComparison.Ordinal) && char.IsAsciiDigit(pair.Key[^1]))
                .OrderBy(pair => pair.Key, StringComparer.Ordinal)
                .Select(pair => ReplicaOf(pair.Value)).ToValueList(),
        };
    }

    // ip=10.0.0.2,port=6379,state=online,offset=358,lag=1
    private static RedisReplica ReplicaOf(string text)
    {
        var fields = text.Split(',').Select(part => part.Split('=', 2)).Where(part => part.Length == 2)
            .ToLookup(part => part[0], part => part[1]);
        string Field(string name) => fields[name].FirstOrDefault("");
        return new RedisReplica(Field("ip"), Field("state") == "online", Number(Field("offset")));
    }

    private static ulong Number(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
