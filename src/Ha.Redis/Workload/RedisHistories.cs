namespace Ha.Redis.Workload;

/// <summary>Numbers the histories that clients of one run met: a server begins one when it is promoted, and gives it a
/// name. Whoever is still answered on an earlier one, after a later one was seen, was answered by an old
/// primary.</summary>
internal sealed class RedisHistories
{
    private readonly Lock _gate = new();
    private readonly List<string> _names = [];

    /// <summary>The number of a history, from 1, in the order in which they were met.</summary>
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

    /// <summary>The same for what a server answers to INFO; 0 for one that is no primary.</summary>
    public int Of(string info)
    {
        var lines = info.Split('\n', StringSplitOptions.TrimEntries);
        const string name = "master_replid:";
        return lines.Contains("role:master") && Array.Find(lines, line => line.StartsWith(name, StringComparison.Ordinal)) is { } line
            ? NumberOf(line[name.Length..]) : 0;
    }
}
