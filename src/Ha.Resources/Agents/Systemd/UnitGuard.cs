namespace Ha.Resources.Agents.Systemd;

/// <summary>The files that keep systemd from starting a unit of the cluster at boot, in a package's script or by
/// hand.</summary>
/// <remarks>The generator <c>ha-units</c> gives each unit in <see cref="ListFile"/> the condition that its permit
/// exists. A node has the permit while the unit runs there, so that a package upgrade can restart it. An unmet
/// condition is no error, and such an upgrade therefore succeeds on a standby too.</remarks>
public static class UnitGuard
{
    /// <summary>Lists the guarded units. It is not in /var, which a generator cannot read at boot.</summary>
    public const string ListFile = "/etc/ha/guarded-units";

    private const string PermitPrefix = "ha-allows-";
    private const int MaxFileName = 255;

    /// <summary>True if systemd has been given the guard of a unit.</summary>
    public static bool IsInstalled(string unit) =>
        File.Exists($"/run/systemd/generator/{unit}.d/50-ha-only-the-cluster-starts-it.conf");

    /// <summary>Returns the contents of <see cref="ListFile"/>, or null if no unit needs a guard.</summary>
    public static string? ListOf(IEnumerable<string> units) =>
        units.Where(CanHavePermit).Distinct().Order(StringComparer.Ordinal).ToList() is [_, ..] sorted
            ? $"# The ha daemon writes this file. Only the cluster can start these systemd units.\n{string.Join('\n', sorted)}\n"
            : null;

    /// <summary>Returns the path of a unit's permit.</summary>
    internal static string PermitOf(string runDirectory, string unit) =>
        Path.Combine(runDirectory, PermitPrefix + unit);

    /// <summary>Creates or deletes a unit's permit.</summary>
    /// <returns>A warning if that has failed, otherwise empty.</returns>
    internal static string SetPermit(string runDirectory, string unit, bool isAllowed)
    {
        var path = PermitOf(runDirectory, unit);
        try
        {
            if (CanHavePermit(unit) && isAllowed != File.Exists(path))
            {
                Action<string> change = isAllowed ? one => File.WriteAllBytes(one, []) : File.Delete;
                change(path);
            }

            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"ha cannot {(isAllowed ? "create" : "delete")} {path}, which lets systemd start {unit}: {SafeText.Of(e.Message)}";
        }
    }

    private static bool CanHavePermit(string unit) => PermitPrefix.Length + unit.Length <= MaxFileName;
}
