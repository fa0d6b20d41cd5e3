namespace Ha.Databases.Server;

/// <summary>The role that the scheduler has requested for a database server.</summary>
public enum ServerRole
{
    /// <summary>The server should not run.</summary>
    Stopped,

    /// <summary>The server should replicate from the primary.</summary>
    Standby,

    /// <summary>The server should accept writes.</summary>
    Primary,
}
