namespace Ha.Postgres.Data;

/// <summary>The state of a PostgreSQL data directory, as left by the server that last used it.</summary>
public enum DataState
{
    /// <summary>There is no data.</summary>
    Empty,

    /// <summary>The server was a primary and was shut down cleanly.</summary>
    PrimaryAtRest,

    /// <summary>The server was a primary and was not shut down cleanly.</summary>
    PrimaryCrashed,

    /// <summary>The server was a standby, however it stopped.</summary>
    Standby,
}
