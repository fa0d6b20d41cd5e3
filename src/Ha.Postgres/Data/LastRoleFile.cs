using System.Security.Cryptography;
using Ha.Databases.Data;
using Ha.Databases.Server;

namespace Ha.Postgres.Data;

/// <summary>The file <c>ha-role</c> in a data directory, which records whether the end of its WAL was received from
/// another server, written by the cluster's primary, or written outside the cluster.</summary>
/// <remarks>PostgreSQL compares only system identifiers and timelines. Two copies of one database that have each run as
/// a primary agree in both, so one would stream the other's WAL over its own and become unusable. The file's contents
/// are a stored format.</remarks>
internal sealed class LastRoleFile(PostgresDataDirectory files, ServerAccount account, string node)
{
    public const string Name = "ha-role";

    private const string Standby = "standby";
    private const string Outside = "primary outside the cluster ";

    // Includes the node's name, so that a copy of the primary's files on another host does not count.
    private readonly string _primary = $"primary on {node}";
    private readonly string _path = Path.Combine(files.Path, Name);
    private (ControlFile Control, string Hash)? _hashed;

    /// <summary>True if the data last ran as a primary that the cluster did not promote.</summary>
    /// <remarks>Data that an earlier release managed has its start log, but not this file.</remarks>
    public bool WasPrimaryOutside => Read() is var role && role != _primary && (IsOutside(role)
        || (files.Control().Control is { State: not DataState.Standby }
            && (role.Length > 0 || !account.Impersonate(() => File.Exists(files.StartLog))))) && !files.IsBackup;

    /// <summary>True if the data last ran as a primary, inside the cluster or not.</summary>
    public bool WasPrimary => !files.IsBackup
        && (Read() is var role && (role == _primary || IsOutside(role))
            || files.Control().Control is { State: not DataState.Standby });

    /// <summary>Identifies the WAL of data that last ran as a primary; see <see cref="DataReport.OwnLog"/>. Only copies
    /// of a server that was shut down cleanly can have the same value.</summary>
    public string LogIdentity => Read() is var role && IsOutside(role) ? role[Outside.Length..]
        : files.Control().Control is { State: DataState.PrimaryAtRest } control ? HashOf(control) : UniqueIdentity;

    /// <summary>The <see cref="LogIdentity"/> of WAL that cannot be compared.</summary>
    public string UniqueIdentity => $"@{node}";

    /// <summary>Preserves <see cref="WasPrimaryOutside"/> before a start as a standby changes the control
    /// file.</summary>
    public void RecordOutside()
    {
        if (!IsOutside(Read()))
        {
            var text = $"{Outside}{LogIdentity}\n";
            account.Impersonate(() => DurableFile.Write(_path, text));
        }
    }

    /// <summary>Records that the server replicates.</summary>
    public void RecordStandby()
    {
        if (Read() != Standby)
        {
            TryWrite(Standby, isDurable: false);
        }
    }

    /// <summary>Records a promotion by the cluster.</summary>
    /// <param name="isDurable">False while clients wait for the promotion. If a power failure undoes the write, the
    /// data is re-cloned instead of rewound.</param>
    public void RecordPrimary(bool isDurable) => TryWrite(_primary, isDurable);

    private static bool IsOutside(string role) => role.StartsWith(Outside, StringComparison.Ordinal);

    // Hashes the WAL segment that has the shutdown checkpoint. Commit records have timestamps in microseconds, so
    // separate runs never write the same segment.
    private string HashOf(ControlFile control)
    {
        if (_hashed?.Control != control)
        {
            _hashed = (control, account.Impersonate(() =>
            {
                using var last = files.SegmentOf(new WalPosition(control.Timeline, control.Checkpoint))?.OpenRead();
                return last is null ? UniqueIdentity : Convert.ToHexStringLower(SHA256.HashData(last), 0, 16);
            }));
        }

        return _hashed!.Value.Hash;
    }

    private string Read() => files.ReadText(Name).TrimEnd();

    private void TryWrite(string role, bool isDurable)
    {
        try
        {
            account.Impersonate(() =>
            {
                if (isDurable)
                {
                    DurableFile.Write(_path, role + "\n");
                }
                else
                {
                    File.WriteAllText(_path, role + "\n");
                }
            });
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk must not prevent a promotion or replication.
        }
    }
}
