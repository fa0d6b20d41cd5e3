using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>A method of copying the primary's data to another host, to initialize or rebuild a replica.</summary>
internal interface IServerCopy
{
    /// <summary>True if the primary was made read-only for a copy. It accepts writes again when the copy
    /// ends.</summary>
    bool IsHoldingWrites { get; }

    /// <summary>Performs the primary's side of copying. Called once in each reconcile pass of the primary.</summary>
    Task Serve(CancellationToken cancel);

    /// <summary>Fills an empty directory with the data of the primary named in the sync record.</summary>
    /// <returns>The position to pass to <see cref="ServerDialect.InitCopySql"/>, and an error message that is empty on
    /// success.</returns>
    Task<(string Position, string Error)> Fetch(SyncRecord record, string fresh, CancellationToken cancel);

    /// <summary>Removes leftovers of a copy that would interfere with starting the server.</summary>
    Task CleanUp(CancellationToken cancel);
}
