using Ha.Databases.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Mariadb.Settings;

/// <summary>Configuration checks for <c>ha:mariadb</c>. Warns about settings that are valid but unsafe.</summary>
internal static class MariadbFileChecks
{
    /// <summary>Checks every <c>ha:mariadb</c> resource in the configuration.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in DatabaseFileChecks.PrimitivesOf(configuration, MariadbSettings.Metadata.Agent))
        {
            DatabaseFileChecks.CheckWhenAlone(configuration, primitive, diagnostics);
            DatabaseFileChecks.Check(configuration, primitive, diagnostics);
        }
    }
}
