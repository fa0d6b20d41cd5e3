using Ha.Databases.Data;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Data;

/// <summary>Detects that a server which the agent did not start has changed the tables, as the packaged unit can after
/// a hand-back or in an emergency. Without a binlog, the GTID position does not show that.</summary>
/// <remarks>
/// <para>The file <c>ha-outside</c> says what the agent last knew. It is absent while the agent starts a server, and is
/// a stored format.</para>
/// <para>InnoDB creates <c>ibtmp1</c> at each start, and removes it in a clean shutdown. A wrong finding costs a
/// re-clone, and loses nothing.</para>
/// </remarks>
internal sealed class OutsideChanges(MariadbServer server)
{
    private const string Running = "running", Stopped = "stopped", Changed = "changed";

    // A server closes its binlog before it flushes its tables.
    private static readonly TimeSpan s_shutdownTime = TimeSpan.FromMinutes(1);

    private int _process;
    private bool _isChecked;

    /// <summary>True from the finding until the data has been replaced, or has become the primary's.</summary>
    public bool AreFound => server.Account.Impersonate(Read) is [Changed];

    private string FilePath => PathOf("ha-outside");

    private string PidFile => server.Settings.Data + MariadbPrograms.PidFile;

    private string TemporaryTablespace => PathOf("ibtmp1");

    /// <summary>Examines the files of a stopped server, once after each <see cref="Reset"/>.</summary>
    public void Check(ServerLayout layout)
    {
        if (!_isChecked && !layout.IsLogConfigured && server.Account.Impersonate(() => HasChanged(layout)))
        {
            server.Log("a server that the cluster did not start has changed the data without a binary log");
            server.Account.Impersonate(() => DurableFile.Write(FilePath, $"{Changed}\n"));
        }

        _isChecked = true;
    }

    public void Reset() => _isChecked = false;

    /// <summary>Records each run of the agent's own server.</summary>
    public void Track(MariadbStatus status)
    {
        var before = _process;
        _process = status.IsOurs ? server.Process.Id : 0;
        if (_process != 0 && _process != before)
        {
            Record(server.Account.Impersonate(
                () => $"{Running} {FileStatus.IdentityOf(PidFile)} {FileStatus.IdentityOf(TemporaryTablespace)}"));
        }
    }

    /// <summary>Records that the agent's own server has exited. The file's time counts.</summary>
    public void Finish()
    {
        if (_process != 0)
        {
            _process = 0;
            Record(Stopped);
        }
    }

    /// <summary>Keeps what the agent's own start changes from counting.</summary>
    public void BeforeLaunch()
    {
        if (!AreFound)
        {
            Clear();
        }
    }

    /// <summary>Forgets the finding.</summary>
    public void Clear()
    {
        _process = 0;
        server.Account.Impersonate(() =>
        {
            if (File.Exists(FilePath))
            {
                File.Delete(FilePath);
                DurableFile.SyncDirectory(server.Settings.Data);
            }
        });
    }

    private bool HasChanged(ServerLayout layout) => Read() switch
    {
        [Stopped] => HasTableNewerThan(File.GetLastWriteTimeUtc(FilePath)),

        // The server has crashed, because it removes its PID file in a clean shutdown. In a copy, both files differ.
        [Running, var pidFile, var temporary] when File.Exists(PidFile) =>
            pidFile == FileStatus.IdentityOf(PidFile) && temporary != FileStatus.IdentityOf(TemporaryTablespace),
        [Running, ..] => HasTableNewerThan(
            layout.BinlogFiles().Append(FilePath).Max(File.GetLastWriteTimeUtc) + s_shutdownTime),
        _ => false,
    };

    // A run without a client's write changes only the InnoDB tables of the database mysql. The accounts are in Aria's.
    private bool HasTableNewerThan(DateTime time) => server.DataDirectory.Databases.Select(PathOf)
        .SelectMany(directory => Directory.EnumerateFiles(directory).Prepend(directory))
        .Concat(Directory.Exists(PathOf("mysql")) ? Directory.EnumerateFiles(PathOf("mysql"), "*.MAD") : [])
        .Append(TemporaryTablespace).Any(path => File.GetLastWriteTimeUtc(path) > time);

    private void Record(string text)
    {
        try
        {
            if (!AreFound)
            {
                server.Account.Impersonate(() => DurableFile.Write(FilePath, text + "\n", mustSurvive: false));
            }
        }
        catch (IOException)
        {
            // A full disk must fail neither a start nor a stop. Only the next check is weaker.
        }
    }

    private string[] Read() => File.Exists(FilePath) ? File.ReadAllText(FilePath).TrimEnd('\n').Split(' ') : [];

    private string PathOf(string name) => Path.Combine(server.Settings.Data, name);
}
