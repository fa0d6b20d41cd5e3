namespace Ha.Mariadb.Data;

/// <summary>The kind of data in a MariaDB or MySQL data directory.</summary>
public enum DataKind
{
    /// <summary>No data that a server could start with.</summary>
    None,

    /// <summary>A fresh package installation without user databases.</summary>
    Fresh,

    /// <summary>User databases that no cluster has managed yet.</summary>
    Unmarked,

    /// <summary>Data that a cluster has managed, which has a <see cref="MariadbMarker"/> file.</summary>
    Marked,
}
