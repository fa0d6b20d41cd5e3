using System.Buffers.Binary;
using Ha.Postgres.Server;

namespace Ha.Postgres.Data;

/// <summary>The header of PostgreSQL's <c>global/pg_control</c> file, whose layout is the same in all versions that
/// <see cref="PostgresVersions"/> supports.</summary>
/// <param name="SystemId">The database system identifier.</param>
/// <param name="State">The state of the server that last used the data.</param>
/// <param name="Checkpoint">The LSN of the latest checkpoint.</param>
/// <param name="Timeline">The timeline of that checkpoint.</param>
public sealed record ControlFile(ulong SystemId, DataState State, ulong Checkpoint, int Timeline)
{
    /// <summary>The number of bytes at the start of the file that are needed for decoding.</summary>
    public const int NeededBytes = 56;

    private const int ShutDown = 1;
    private const int ShutDownInRecovery = 2;

    /// <summary>True if the server was shut down cleanly.</summary>
    public bool IsShutDown { get; init; }

    /// <summary>Decodes the start of a control file. Source: src/include/catalog/pg_control.h of PostgreSQL.</summary>
    /// <returns>False, with an error message, if the bytes are not a supported control file.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out ControlFile? control, out string error)
    {
        control = null;
        error = "";
        if (bytes.Length < NeededBytes)
        {
            error = "global/pg_control is too short, so the file is damaged and the data cannot be used";
            return false;
        }

        var version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (!Enumerable.Range(PostgresVersions.Oldest, PostgresVersions.Newest - PostgresVersions.Oldest + 1)
            .Any(major => PostgresVersions.ControlVersionOf(major) == version))
        {
            error = $"global/pg_control has version {version}, which does not belong to a supported PostgreSQL release ({PostgresVersions.Oldest} "
                + $"to {PostgresVersions.Newest})";
            return false;
        }

        var at = BinaryPrimitives.ReadUInt32LittleEndian(bytes[16..]);
        DataState? state = at switch
        {
            ShutDown => DataState.PrimaryAtRest,
            ShutDownInRecovery or 5 => DataState.Standby,
            0 or 3 or 4 or 6 => DataState.PrimaryCrashed,
            _ => null,
        };
        if (state is null)
        {
            error = "global/pg_control records a database state that ha does not recognize, so the file may be damaged. Check it with pg_controldata";
            return false;
        }

        control = new ControlFile(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes), state.Value,
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[32..]),
                (int)BinaryPrimitives.ReadUInt32LittleEndian(bytes[48..]))
        {
            IsShutDown = at is ShutDown or ShutDownInRecovery,
        };
        return true;
    }
}
