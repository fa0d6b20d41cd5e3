using System.Globalization;
using Ha.Databases;
using Ha.Databases.Settings;
using Ha.Mariadb.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Data;

/// <summary>Detects that a replica has other tables or columns than the primary, as after a load with
/// <c>sql_log_bin = 0</c>. The GTID position does not show that. Rows are not compared.</summary>
/// <remarks>The primary records a digest for each database in a cluster option, such as "n1 4711 shop=3f2a". The number
/// is that of a transaction at which it had them. The option is a stored format.</remarks>
internal sealed class TableDigests(MariadbServer server)
{
    // The server reads each table's definition for the query, and each database enlarges the cluster option.
    private const int MaxTables = 2000, MaxDatabases = 200;

    private const string UserSchemas = "table_schema not in ('mysql', 'sys', 'performance_schema', 'information_schema')";

    // Only names are used, because versions describe one type in different ways.
    private const string DigestsSql = "select table_schema, hex(sum(crc32(concat(table_name, '.', column_name)))) "
        + $"from information_schema.columns where {UserSchemas} group by 1 order by 1";

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(8);

    // The primary may have changed a table since its last query, and then records that within one interval.
    private static readonly TimeSpan s_differsFor = s_interval * 2;

    private readonly PeriodicCheck<Sample?> _sample = new(server.Time, s_interval, null, MariadbServer.IsExpected);
    private Dictionary<string, long> _differsSince = [];
    private string? _comparedWith;

    /// <param name="First">The applied transaction before the query.</param>
    /// <param name="Last">The applied transaction after it.</param>
    /// <param name="Words">NAME=DIGEST for each database; null if there are too many tables.</param>
    private sealed record Sample(ulong First, ulong Last, string[]? Words);

    /// <summary>Discards the results for the previous role or data.</summary>
    public void Reset()
    {
        _sample.Reset();
        _differsSince = [];
    }

    /// <summary>Records the digests of the local primary.</summary>
    /// <param name="isFiltered">True if a binlog filter keeps tables from the replicas on purpose.</param>
    public Task Record(bool isFiltered, CancellationToken cancel)
    {
        if (_sample.Poll(Read) is not { } sample)
        {
            return Task.CompletedTask;
        }

        var words = isFiltered ? null : sample.Words;
        var isRecorded = words is not null && Recorded() is var (number, known) && number <= sample.Last
            && known.SequenceEqual(words);
        var text = words is null ? "-" : string.Join(' ', words.Prepend(sample.Last.ToString(CultureInfo.InvariantCulture)));
        return isRecorded ? Task.CompletedTask : server.Facts.PublishOption(DatabaseNames.Tables, text, cancel);
    }

    /// <summary>Returns a warning if the tables of the local replica differ from the primary's, otherwise
    /// empty.</summary>
    public string Difference(bool isReplicating)
    {
        var (facts, now) = (server.Facts, server.Time.GetTimestamp());
        var recorded = facts.OptionOfPrimary(DatabaseNames.Tables);
        if (recorded != _comparedWith)
        {
            _comparedWith = recorded;
            _sample.Reset();
        }

        // A primary that is gone cannot record its last changes, so only what was found before remains.
        var names = !facts.IsPrimaryUp || !isReplicating ? Confirmed(now)
            : Recorded() is var (number, theirs) && _sample.Poll(Read) is { Words: { } ours } sample
                && sample.First >= number ? Differing(ours, theirs) : Confirmed(now).Where(_ => Recorded() is not null);
        _differsSince = names.ToDictionary(name => name, name => _differsSince.GetValueOrDefault(name, now));
        return Confirmed(now) is not [var first, ..] ? "" : SafeText.Of(
            $"the tables of the database {first} differ from the primary's, as after a change with sql_log_bin = 0. "
            + $"If the primary is right, run 'ha db reclone {facts.Resource} {facts.Cluster.Self}'. "
            + $"If the difference is intended, add tables.{first} to the resource parameter local_settings");
    }

    private List<string> Confirmed(long now) => [.. _differsSince
        .Where(pair => server.Time.GetElapsedTime(pair.Value, now) >= s_differsFor).Select(pair => pair.Key)
        .Order(StringComparer.Ordinal)];

    private IEnumerable<string> Differing(string[] ours, string[] theirs) => ours.Except(theirs)
        .Concat(theirs.Except(ours)).Select(word => Uri.UnescapeDataString(word.Split('=')[0])).Distinct()
        .Where(name => !SettingDigests.Matches(server.Parameters.LocalSettings, $"tables.{name}"));

    private (ulong Number, string[] Words)? Recorded() =>
        server.Facts.OptionOfPrimary(DatabaseNames.Tables)?.Split(' ') is [var digits, .. var words]
        && ulong.TryParse(digits, CultureInfo.InvariantCulture, out var number) ? (number, words) : null;

    private async Task<Sample?> Read()
    {
        using var side = await MariadbSession.Open(server.Settings, server.Account);
        var first = await side.QueryStatus(CancellationToken.None);
        var count = await side.QueryColumn(
            $"select count(*) from information_schema.tables where {UserSchemas}", CancellationToken.None);
        var rows = int.Parse(count[0], CultureInfo.InvariantCulture) > MaxTables ? null
            : await side.QueryRows(DigestsSql, CancellationToken.None);
        var words = rows is not { Count: <= MaxDatabases } ? null
            : rows.Select(row => $"{Uri.EscapeDataString(row[0])}={row[1]}").ToArray();
        return new Sample(first.AppliedNumber, (await side.QueryStatus(CancellationToken.None)).AppliedNumber, words);
    }
}
