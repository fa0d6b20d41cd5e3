namespace Ha.Resources.Linux.Distributions;

/// <summary>Where a MariaDB or MySQL package puts its files. The account is always mysql, and the data is in
/// /var/lib/mysql.</summary>
/// <param name="Package">The package of the server.</param>
/// <param name="Program">The path of the server binary.</param>
/// <param name="Unit">Its service unit, without the suffix.</param>
/// <param name="Config">The configuration file that has the server's options.</param>
/// <param name="Socket">The Unix socket to which local clients connect by default.</param>
internal sealed record MariadbLayout(string Package, string Program, string Unit, string Config, string Socket)
{
    /// <summary>The package of mariadb-backup; null for MySQL, which copies data with a plugin.</summary>
    public string? BackupPackage { get; init; }

    /// <summary>A socket unit that the package enables; null for none.</summary>
    public string? SocketUnit { get; init; }

    /// <summary>True if the installation creates a database. Otherwise the unit's first start does.</summary>
    public bool CreatesData { get; init; }

    /// <summary>The packages that the agent needs.</summary>
    public string[] Packages => BackupPackage is null ? [Package] : [Package, BackupPackage];
}
