using System.Globalization;

namespace Ha.Resources.Linux.Distributions;

/// <summary>Where one kind of PostgreSQL package puts its files. VERSION stands for the major version.</summary>
/// <param name="Package">The package of the server.</param>
/// <param name="Programs">The directory of its binaries.</param>
/// <param name="Data">The default data directory.</param>
/// <param name="Unit">The unit that starts the server at boot, without its suffix.</param>
internal sealed record PostgresLayout(string Package, string Programs, string Data, string Unit)
{
    private const string Placeholder = "VERSION";

    /// <summary>The directory that has VERSION/NAME/postgresql.conf; null if that file is in the data
    /// directory.</summary>
    public string? Configurations { get; init; }

    /// <summary>The commands that create the first database; empty if the installation does that.</summary>
    public IReadOnlyList<string> InitCommands { get; init; } = [];

    /// <summary>A file other than the unit that can name another data directory; null for none.</summary>
    public string? SettingsFile { get; init; }

    /// <summary>True if several major versions can be installed at once.</summary>
    public bool IsVersioned => Programs.Contains(Placeholder, StringComparison.Ordinal);

    /// <summary>The package of the distribution's default version.</summary>
    public string DefaultPackage => Package.Replace($"-{Placeholder}", "", StringComparison.Ordinal)
        .Replace(Placeholder, "", StringComparison.Ordinal);

    /// <summary>Returns the layout of one major version.</summary>
    public PostgresLayout For(int version)
    {
        string Fill(string text) =>
            text.Replace(Placeholder, version.ToString(CultureInfo.InvariantCulture), StringComparison.Ordinal);
        return this with
        {
            Package = Fill(Package),
            Programs = Fill(Programs),
            Data = Fill(Data),
            Unit = Fill(Unit),
            InitCommands = [.. InitCommands.Select(Fill)],
        };
    }
}
