using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>A way to get the primary's data to another host.</summary>
internal interface IServerCopy
{
    /// <summary>The primary was made read-only for a copy, and will take writes again after it.</summary>
    bool IsHoldingWrites { get; }

    /// <summary>The primary's part, once in each of its rounds.</summary>
    Task Give(CancellationToken cancel);

    /// <summary>Fills an empty folder with the data of this record's primary.</summary>
    /// <returns>For <see cref="ServerDialect.BeginCopy"/>; and empty, or why it could not be done.</returns>
    Task<(string Position, string Error)> Fetch(SyncRecord record, string fresh, CancellationToken cancel);

    /// <summary>Takes away what a copy left that is in the way of the server's start.</summary>
    Task ClearUp(CancellationToken cancel);
}
