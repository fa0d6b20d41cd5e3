namespace Ha.Redis.Workload;

/// <summary>Assigns timeline numbers to the replication IDs seen during a failover test. Redis creates a new
/// replication ID at each promotion, so a reply with an earlier ID after a later one was seen came from a former
/// primary.</summary>
internal sealed class RedisTimelines
{
    private readonly Lock _gate = new();
    private readonly List<string> _names = [];

    /// <summary>Returns the timeline number of a replication ID. IDs are numbered from 1 in the order in which they
    /// were first seen.</summary>
    public int NumberOf(string name)
    {
        lock (_gate)
        {
            if (!_names.Contains(name))
            {
                _names.Add(name);
            }

            return _names.IndexOf(name) + 1;
        }
    }

    /// <summary>Returns the timeline number for a server's INFO output, or 0 if the server is not a primary.</summary>
    public int TimelineOf(string info)
    {
        var lines = info.Split('\n', StringSplitOptions.TrimEntries);
        const string name = "master_replid:";
        return lines.Contains("role:master") && Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } line
            ? NumberOf(line[name.Length..]) : 0;
    }
}
