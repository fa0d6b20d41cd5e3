using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.Mariadb.Server;

namespace Ha.Mariadb.Data;

/// <summary>A method of copying the primary's data to another host, to initialize or rebuild a replica.</summary>
internal interface IServerCopy
{
    /// <summary>True while the primary is kept read-only so that a copy can finish.</summary>
    bool IsHoldingWrites { get; }

    /// <summary>Serves other nodes' requests for a copy. The primary's agent calls this in each pass of its reconcile
    /// loop.</summary>
    Task Serve(CancellationToken cancel);

    /// <summary>Fills an empty directory with the data of the primary named in the sync record.</summary>
    /// <returns>The position to pass to <see cref="ServerDialect.InitCopySql"/>, and the result.</returns>
    Task<(string Position, RepairResult Result)> Fetch(SyncRecord record, string fresh, CancellationToken cancel);

    /// <summary>Removes leftovers of a copy that would interfere with starting the server.</summary>
    Task CleanUp(CancellationToken cancel);
}
