using Ha.Mariadb.Replication;

namespace Ha.Mariadb.Server;

/// <summary>A snapshot of a MariaDB or MySQL server's replication state.</summary>
/// <param name="Dialect">Whether the server is MariaDB or MySQL.</param>
/// <param name="IsReadOnly">True if <c>read_only</c> is set.</param>
/// <param name="IsSealed">True if the strictest read-only mode is set; see
/// <see cref="ServerDialect.ReadOnlySql"/>.</param>
/// <param name="Logged">The GTID position at the end of the server's own binlog.</param>
/// <param name="Applied">The GTID position up to which it has applied replicated transactions.</param>
/// <param name="MayAcknowledge">True if semi-sync is enabled for the replica role, so that it acknowledges received
/// transactions.</param>
/// <param name="IsWaiting">True if semi-sync is enabled for the primary role, so that commits wait for a
/// replica.</param>
/// <param name="Source">The replica status; null if no replication source is configured.</param>
/// <param name="IsOurs">True if the agent started the server, and so with the options that prevent data loss, or
/// if it is an <see cref="InheritedServer"/>.</param>
/// <param name="Sets">The server's GTID sets; null for MariaDB, which has none.</param>
internal sealed record MariadbStatus(
    ServerDialect Dialect, bool IsReadOnly, bool IsSealed, string Logged, string Applied, bool MayAcknowledge,
    bool IsWaiting, ReplicaThreadStatus? Source, bool IsOurs, GtidStatus? Sets)
{
    /// <summary>The values of the dialect's <see cref="ServerDialect.RequiredSettings"/>, in the same order.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>True if the event scheduler is running.</summary>
    public bool IsSchedulerOn { get; init; }

    /// <summary>The number of the latest transaction that the server has applied or written itself.</summary>
    public ulong AppliedNumber => GtidText.NumberOf(GtidText.Merge(Logged, Applied));

    /// <summary>True if no account can write, not even a privileged one, and no commit is in progress.</summary>
    public bool IsQuiesced => IsSealed && Dialect.ReadOnlyBlocksAll;

    /// <summary>The number of the server's latest transaction, whether applied or only received.</summary>
    public ulong Number => GtidText.NumberOf(GtidText.Merge(GtidText.Merge(Logged, Applied), Source?.Received ?? ""));
}

/// <summary>The relevant columns of <c>SHOW REPLICA STATUS</c>.</summary>
/// <param name="Host">The address of the replication source.</param>
/// <param name="Receiving">The state of the I/O thread: Yes, No, Connecting and so on.</param>
/// <param name="Applying">The state of the SQL thread: Yes or No.</param>
/// <param name="Received">The GTID position received from the source.</param>
/// <param name="ReceiveError">The I/O thread's last error; the number is 0 if there is none.</param>
/// <param name="ApplyError">The SQL thread's last error.</param>
internal sealed record ReplicaThreadStatus(
    string Host, string Receiving, string Applying, string Received, (int Number, string Text) ReceiveError,
    (int Number, string Text) ApplyError)
{
    /// <summary>The names of the replication filters that are set, separated by commas.</summary>
    public string Filters { get; init; } = "";

    /// <summary>How long the replica waits on purpose before it applies a transaction.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>True if the SQL thread has reached the end of the relay log.</summary>
    public bool HasReadAll { get; init; }

    /// <summary>True if only the SQL thread was stopped, and by a statement rather than an error. Backup programs do
    /// this to get a stable position.</summary>
    public bool IsPaused => Receiving != "No" && Applying == "No" && ApplyError.Number == 0;

    /// <summary>True if the server receives the log, and applies it or will when it is resumed.</summary>
    public bool IsConnected => Receiving == "Yes" && (Applying == "Yes" || IsPaused);

    /// <summary>True if the primary rejected the user or the password.</summary>
    public bool IsDenied => ReceiveError.Number == 1045;

    /// <summary>True if both the I/O thread and the SQL thread are running.</summary>
    public bool IsRunning => Receiving == "Yes" && Applying == "Yes";

    /// <summary>True if the primary cannot serve this replica's position, because its binlog was purged or has diverged
    /// (MariaDB error 1236, MySQL error 13114).</summary>
    public bool HasNoPosition => ReceiveError.Number is 1236 or 13114;

    /// <summary>True if a MySQL replica has the <c>server_uuid</c> of its primary, as on a host that was made from an
    /// image of the primary. A new copy gets its own.</summary>
    public bool HasSameUuid => ReceiveError.Text.Contains("equal MySQL server UUIDs", StringComparison.Ordinal);
}
