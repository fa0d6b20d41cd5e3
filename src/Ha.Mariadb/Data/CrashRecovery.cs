using System.Text.RegularExpressions;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Mariadb.Replication;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Data;

/// <summary>Detects data whose tables may be older than its binlog, because its files were not saved at the same
/// instant. Crash recovery does not notice that, and the server would skip transactions that it lacks.</summary>
/// <remarks>
/// <para>While a server runs, the file <c>ha-running</c> records its own inode number and creation time, and the ID
/// of the run. A crash or an atomic snapshot preserves that identity, and a file copy does not.</para>
/// <para>Snapshots of several volumes preserve it too, so the result of each crash recovery is also checked. A finding
/// replaces the identity in the file, and so lasts until the data is replaced. The file is a stored format.</para>
/// </remarks>
internal sealed partial class CrashRecovery(MariadbServer server)
{
    public const string FileName = "ha-running";

    private const string Inconsistent = "inconsistent";

    private string _checkedRun = "";

    // The end of a former primary's binlog, if its files are in several places and crash recovery has removed nothing.
    private WalPosition? _wholeBinlog;

    /// <summary>Why the tables may lack transactions of the binlog; empty if there is no sign of that.</summary>
    public string Problem => server.Account.Impersonate(() => Read() switch
    {
        [Inconsistent, _] => "the tables may lack transactions that are in the binary log, because the data appears to come from a snapshot that was not atomic",

        // The server removes its PID file in a clean shutdown, which can happen while no agent is running.
        [var identity, _] when identity != FileStatus.IdentityOf(FilePath)
            && File.Exists(server.Settings.Data + MariadbPrograms.PidFile) =>
            "the tables may lack transactions that are in the binary log, because the data appears to be a file copy of a running or crashed server",
        _ => "",
    });

    private string FilePath => Path.Combine(server.Settings.Data, FileName);

    /// <summary>Returns the first GTID that the latest start of a MariaDB server removed from its binlog, or empty if
    /// it removed none.</summary>
    /// <param name="log">The end of the server's error log.</param>
    public static string TruncatedFrom(List<string> log) => Truncation().Match(string.Join(
        '\n', log.Skip(log.FindLastIndex(line => line.Contains(" as process ", StringComparison.Ordinal))))).Groups[1].Value;

    /// <summary>Checks a new run of the server, before it replicates, and records that run.</summary>
    /// <param name="isSplit">See <see cref="ServerLayout.IsSplit"/>.</param>
    /// <returns>False if the server did not respond, so that the check must be repeated.</returns>
    public async Task<bool> Check(MariadbStatus status, bool isSplit, CancellationToken cancel)
    {
        var (run, record) = (server.RunId, server.Facts.Record);
        if (run != _checkedRun && status.IsOurs && Problem.Length == 0)
        {
            (_wholeBinlog, var isInconsistent) = (null, false);
            if (server.Account.Impersonate(Read) is [_, var earlier] && earlier != run && record is not null
                && status is { Sets: null, IsReadOnly: true, Source: null or { Received: "" } })
            {
                if (await server.QueryColumn("select @@global.log_error", cancel) is not [var configured])
                {
                    return false;
                }

                isInconsistent = Examine(status, ReadLog(configured), isSplit, record);
            }

            server.Account.Impersonate(() => Write(run, isInconsistent));
            _checkedRun = run;
        }

        if (record is not null && record.Primary != server.Facts.Cluster.Self)
        {
            Compare(record.Reached with { Timeline = record.Reached.Timeline - 1 });
        }

        return true;
    }

    /// <summary>Compares a former primary's recovered binlog with a position that one of its replicas has. A primary
    /// sends only what it has synced, so a shorter binlog is from a snapshot.</summary>
    public void Compare(WalPosition replica)
    {
        if (_wholeBinlog is { } own && own.Timeline == replica.Timeline && own.Lsn < replica.Lsn
            && _checkedRun == server.RunId)
        {
            server.Account.Impersonate(() => Write(_checkedRun, isInconsistent: true));
            _wholeBinlog = null;
        }
    }

    /// <summary>Clears the record of the last run. Call it when the server has exited, because a copy is consistent
    /// from then on, and when the administrator has chosen this data.</summary>
    /// <remarks>The file is emptied and not deleted, so that a second pass of rsync replaces its earlier
    /// copy.</remarks>
    public void Clear() => server.Account.Impersonate(() =>
    {
        if (File.Exists(FilePath))
        {
            File.WriteAllText(FilePath, "");
        }
    });

    /// <summary>Accepts a copy of a server that was shut down cleanly while no agent was running. Call it before the
    /// server is started, because the start creates a PID file.</summary>
    public void PrepareStart()
    {
        if (server.Account.Impersonate(() => Read() is [not Inconsistent and var identity, _]
            && identity != FileStatus.IdentityOf(FilePath)) && Problem.Length == 0)
        {
            Clear();
        }
    }

    private bool Examine(MariadbStatus status, List<string> log, bool isSplit, SyncRecord record)
    {
        // Recovery removes the transactions that InnoDB has only prepared, but counts a later one that InnoDB has never
        // seen as committed.
        if (GtidText.Parts(TruncatedFrom(log)) is [var first])
        {
            return GtidText.NumberIn(status.Logged, first.Domain) >= first.Number;
        }

        if (isSplit && status.Source is null && log.Count > 0 && server.DataDirectory.Marker is { } marker)
        {
            _wholeBinlog = new WalPosition(marker.Era, GtidText.NumberOf(status.Logged));
        }

        // A replica commits its applied position together with its tables.
        return isSplit && status.Source is not null
            && GtidText.NumberOf(status.Logged) > GtidText.NumberOf(status.Applied)
            && ErrantChecks.Find(status, server.Facts.Cluster.Self, record.Reached.Timeline).Length == 0;
    }

    private string[] Read() => File.Exists(FilePath) ? File.ReadAllText(FilePath).TrimEnd().Split(' ') : [];

    private List<string> ReadLog(string configured) => server.Account.Impersonate(() =>
        (configured.Length > 0 ? Path.GetFullPath(configured, server.Settings.Data) : server.DataDirectory.StartLog)
            is var path && new FileInfo(path) is { Exists: true, Length: > 0 } ? LogFile.LastLines(path) : []);

    private void Write(string run, bool isInconsistent)
    {
        if (isInconsistent)
        {
            DurableFile.Write(FilePath, $"{Inconsistent} {run}\n");
            return;
        }

        try
        {
            // The file is not synced, because clients may be waiting. If it is lost, only the next check is skipped.
            var next = FilePath + ".ha";
            File.WriteAllText(next, "");
            File.WriteAllText(next, $"{FileStatus.IdentityOf(next)} {run}\n");
            File.Move(next, FilePath, overwrite: true);
        }
        catch (IOException)
        {
            // A full disk must not keep the server from running. The ID of the earlier run must not stay, though.
            File.Delete(FilePath);
        }
    }

    [GeneratedRegex(@"truncated binlog file.* starting from GTID (\d+-\d+-\d+)")]
    private static partial Regex Truncation();
}
