using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Databases;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Settings;

/// <summary>Detects that a server lacks the directory of a whole database, as when its file system is not mounted. The
/// server starts without it, and replication notices only at the next write to that database.</summary>
/// <remarks>The primary records its databases in a cluster option, such as "5 shop=12 blog=4711": the era, and for each
/// database a transaction number from which it has existed. The record follows a DROP DATABASE with a delay. A database
/// therefore counts as missing only if it was absent when the server started, or stays absent under a running
/// primary.</remarks>
internal sealed partial class DatabaseList(MariadbServer server)
{
    // Limits the size of the cluster option.
    private const int MaxDatabases = 500;

    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_missingAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_commitTimeout = TimeSpan.FromSeconds(2);

    private Dictionary<string, long> _absentSince = [];
    private List<string> _missing = [];
    private int _process;
    private long _checkedAt;
    private bool _isLeading;

    /// <summary>Names the databases that the server lacks; empty if there are none.</summary>
    public string Missing => _missing.Count == 0 || _process != server.Process.Id ? ""
        : $"the files of the {(_missing.Count == 1 ? "database" : "databases")} {string.Join(", ", _missing.Take(3))} are missing";

    /// <summary>Records the databases of the local primary.</summary>
    /// <param name="isFiltered">True if a binlog filter keeps databases from the replicas on purpose.</param>
    public async Task Record(bool isFiltered, CancellationToken cancel)
    {
        if (server.Facts.Record is not { } record || record.Primary != server.Facts.Cluster.Self
            || (_isLeading && server.Time.GetElapsedTime(_checkedAt) < s_interval))
        {
            return;
        }

        (_process, _checkedAt, _isLeading, _missing) = (server.Process.Id, server.Time.GetTimestamp(), true, []);
        var names = isFiltered ? [] : server.Account.Impersonate(() => Directory.GetDirectories(server.Settings.Data)
            .Select(path => Path.GetFileName(path)).Where(name => DatabaseName().IsMatch(name))
            .Order(StringComparer.Ordinal).Where(HasFiles).Take(MaxDatabases).ToList());

        // The number is read after the directories, so that it includes the transactions that created them.
        if (await server.QueryStatus(cancel) is { } status)
        {
            var known = Read().Numbers;
            await Write(
                record.Reached.Timeline,
                names.Select(name => (name, Math.Min(known.GetValueOrDefault(name, status.Number), status.Number))),
                cancel);
        }
    }

    /// <summary>Removes the databases that were dropped just before the primary was demoted or stopped.</summary>
    public async Task Finish()
    {
        var (wasLeading, (era, numbers)) = (_isLeading, Read());
        _isLeading = false;
        if (!wasLeading || !server.Facts.Cluster.IsActive || era != server.Facts.Record?.Reached.Timeline)
        {
            return;
        }

        using var deadline = new CancellationTokenSource(s_commitTimeout, server.Time);
        var left = server.Account.Impersonate(() => numbers.Keys.Where(HasFiles).ToList());
        await ((Task)Write(era, left.Select(name => (name, numbers[name])), deadline.Token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Compares the directories of a server that is not the primary with the record.</summary>
    public void Check(MariadbStatus status)
    {
        var (isFirst, now) = (_process != server.Process.Id, server.Time.GetTimestamp());
        if (!isFirst && server.Time.GetElapsedTime(_checkedAt) < s_interval)
        {
            return;
        }

        (_process, _checkedAt, _isLeading, _missing) = (server.Process.Id, now, false, isFirst ? [] : _missing);
        var (era, numbers) = Read();
        if (server.Facts.Record is not { } record || era != record.Reached.Timeline)
        {
            // The new primary has not recorded its databases yet.
            _absentSince = [];
            return;
        }

        var isComparable = server.DataDirectory.Marker?.Identity == record.SystemId
            && status.Source is not { Filters.Length: > 0 };
        var absent = !isComparable ? [] : server.Account.Impersonate(
            () => numbers.Keys.Where(name => numbers[name] <= status.AppliedNumber && !HasFiles(name)).ToList());
        var isPrimaryUp = server.Facts.IsPrimaryUp;
        _absentSince = absent.ToDictionary(
            name => name, name => isPrimaryUp ? _absentSince.GetValueOrDefault(name, now) : now);
        _missing = absent.FindAll(name => isFirst || _missing.Contains(name)
            || server.Time.GetElapsedTime(_absentSince[name]) >= s_missingAfter);
    }

    // An unmounted directory is empty. Some packages create an empty database named test, which a replica need not
    // have.
    private bool HasFiles(string name)
    {
        try
        {
            return Directory.EnumerateFiles(Path.Combine(server.Settings.Data, name)).Select(Path.GetFileName)
                .Any(file => file == "db.opt" ? name != "test" : TableFile().IsMatch(file!));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private (int Era, Dictionary<string, ulong> Numbers) Read()
    {
        var words = server.Facts.Option(DatabaseNames.Databases).Split(' ');
        var numbers = new Dictionary<string, ulong>(StringComparer.Ordinal);
        foreach (var word in words.Skip(1).Take(MaxDatabases))
        {
            if (word.Split('=') is [var name, var digits] && DatabaseName().IsMatch(name)
                && ulong.TryParse(digits, CultureInfo.InvariantCulture, out var number))
            {
                numbers[name] = number;
            }
        }

        return (int.TryParse(words[0], CultureInfo.InvariantCulture, out var era) ? era : 0, numbers);
    }

    private Task<string> Write(int era, IEnumerable<(string Name, ulong Number)> databases, CancellationToken cancel)
    {
        var words = databases.Select(one => FormattableString.Invariant($"{one.Name}={one.Number}"))
            .Prepend(era.ToString(CultureInfo.InvariantCulture));
        return server.Facts.UpdateOption(DatabaseNames.Databases, _ => string.Join(' ', words), cancel);
    }

    // The server encodes all other characters of a database's name as @ and digits.
    [GeneratedRegex(@"\A(?!(mysql|sys|performance_schema)\z)[0-9A-Za-z_@]+\z")]
    private static partial Regex DatabaseName();

    // Names that begin with # are the temporary files of ALTER TABLE.
    [GeneratedRegex(@"\A[^#].*\.(frm|ibd)\z")]
    private static partial Regex TableFile();
}
