using System.Text.RegularExpressions;
using Ha.Resources.Agents;

namespace Ha.Postgres.Replication;

/// <summary>Detects a standby that retries the same WAL record or segment forever. It may not even accept connections,
/// so only its log shows that. The log must be in English.</summary>
internal sealed partial class ReplayErrors
{
    private const int Repetitions = 3;
    private const int MaxErrors = 64;

    // Twice the default wal_retrieve_retry_interval. A server that makes progress logs other positions meanwhile.
    private static readonly TimeSpan s_stuckAfter = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, (int Count, TimeSpan Since)> _errors = new(StringComparer.Ordinal);

    /// <summary>True if the errors of a server that has exited show that it cannot recover from its WAL.</summary>
    public static bool IsFatal(string errors) => FatalError().IsMatch(errors);

    /// <summary>Forgets the errors so far.</summary>
    public void Reset() => _errors.Clear();

    /// <summary>Takes the lines that the server has logged since the last call.</summary>
    /// <returns>The error on which the server is stuck, or empty if it is not known to be.</returns>
    public string Add(IEnumerable<string> lines, TimeSpan now)
    {
        if (_errors.Count > MaxErrors)
        {
            Reset();
        }

        var stuck = "";
        foreach (var error in lines.Select(line => WalError().Match(line).Value).Where(text => text != "").Distinct())
        {
            var (count, since) = _errors.GetValueOrDefault(error, (0, now));
            _errors[error] = (count + 1, since);
            stuck = count + 1 >= Repetitions && now - since >= s_stuckAfter ? SafeText.Of(error) : stuck;
        }

        return stuck;
    }

    // Source: src/backend/access/transam/xlogreader.c and src/backend/replication/walsender.c of PostgreSQL.
    [GeneratedRegex(@"(invalid (resource manager ID|record length|record offset|magic number|contrecord length|info bits)"
        + @"|record with incorrect prev-link|incorrect resource manager data checksum|there is no contrecord flag"
        + @"|contrecord is requested by|requested WAL segment|requested starting point|new timeline \d+ forked off) .*")]
    private static partial Regex WalError();

    [GeneratedRegex("could not locate (a valid|required) checkpoint record")]
    private static partial Regex FatalError();
}
