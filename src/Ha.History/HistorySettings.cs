using System.Text;

namespace Ha.History;

/// <summary>The storage location and write intervals of a node's history.</summary>
/// <param name="Path">The path of the SQLite file. The spool files are stored next to it.</param>
public sealed record HistorySettings(string Path)
{
    /// <summary>The database server to use instead of the file; null for none.</summary>
    public HistoryServer? Server { get; init; }

    /// <summary>Returns the server's password, or an error. Called each time the database is used, because the password
    /// may have changed.</summary>
    public Func<(string Error, string Secret)> Password { get; init; } = static () => ("", "");

    /// <summary>How long new items stay only in memory before they are appended to the spool file. The delay keeps the
    /// write from slowing down a failover. Items lost in a crash during this time are fetched again from other
    /// nodes.</summary>
    public TimeSpan WriteDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The interval at which the spool is flushed to the database, unless it grows large first. Each flush
    /// costs more than a second of CPU time.</summary>
    public TimeSpan FlushInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The retry interval after a storage failure.</summary>
    public TimeSpan RetryInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The timeout for a history query.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(8);
}

/// <summary>A request to the history writer process to flush a spool file into the database.</summary>
/// <param name="Path">The path of the SQLite file.</param>
/// <param name="Spool">The path of the spool file with the items.</param>
/// <param name="Limits">The number of items to retain for each stream. Older items are deleted.</param>
public sealed record HistoryWriteJob(string Path, string Spool, IReadOnlyDictionary<string, long> Limits)
{
    /// <summary>The database server to use instead of the file; null for none.</summary>
    public HistoryServer? Server { get; init; }

    /// <summary>The password for the database server.</summary>
    public string Password { get; init; } = "";

    // Keeps the password out of the record's ToString output.
    private bool PrintMembers(StringBuilder text)
    {
        text.Append(Server?.Address.ToString() ?? Path);
        return true;
    }
}

/// <summary>The result of a history writer run.</summary>
/// <param name="Trouble">The error; empty on success.</param>
/// <param name="Note">A message for the user, such as that a corrupt database was moved aside; empty for none.</param>
public sealed record HistoryWriteResult(string Trouble, string Note);
