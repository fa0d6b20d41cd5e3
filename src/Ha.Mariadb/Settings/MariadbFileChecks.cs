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
            if (primitive.Parameters.FindFirst("replication_password") is null)
            {
                DatabaseFileChecks.Warn(
                    "HA2163", primitive.Origin, $"'{primitive.Id}': the replication user has no password, so anyone who can connect to "
                    + "the server can read all changes", "run 'ha secret set replicator', and set replication_password = \"secret://replicator\"", diagnostics);
            }

            DatabaseFileChecks.CheckWhenAlone(configuration, primitive, diagnostics);
            DatabaseFileChecks.Check(configuration, primitive, diagnostics);
        }
    }
}
