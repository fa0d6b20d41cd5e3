using System.Text.RegularExpressions;

namespace Ha.Resources.Agents.Systemd;

/// <summary>Validates and completes systemd unit names. Source: systemd.unit(5).</summary>
internal static partial class UnitNames
{
    private const int MaxLength = 255;

    private static readonly string[] s_suffixes = [".service", ".socket", ".mount", ".timer", ".path", ".target"];

    /// <summary>Returns the unit name for an agent type, appending ".service" if it has no known suffix. Returns null
    /// if the name is invalid.</summary>
    public static string? Normalize(string type)
    {
        var name = s_suffixes.Any(ending => type.EndsWith(ending, StringComparison.Ordinal)) ? type : type + ".service";
        return name.Length <= MaxLength && Allowed().IsMatch(name) && !name.Contains("@.", StringComparison.Ordinal)
            ? name
            : null;
    }

    /// <summary>Returns the type-specific D-Bus interface of a unit, or empty if none is known.</summary>
    public static string InterfaceOf(string unit) => System.IO.Path.GetExtension(unit) switch
    {
        ".service" => "org.freedesktop.systemd1.Service",
        ".socket" => "org.freedesktop.systemd1.Socket",
        ".mount" => "org.freedesktop.systemd1.Mount",
        ".timer" => "org.freedesktop.systemd1.Timer",
        ".path" => "org.freedesktop.systemd1.Path",
        _ => "",
    };

    [GeneratedRegex(@"^[A-Za-z0-9:_.\\@-]+$")]
    private static partial Regex Allowed();
}
