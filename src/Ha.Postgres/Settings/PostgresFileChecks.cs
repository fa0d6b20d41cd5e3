using Ha.Databases.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Postgres.Settings;

/// <summary>Configuration checks for <c>ha:postgresql</c>. Warns about settings that are valid but can lose
/// data.</summary>
internal static class PostgresFileChecks
{
    /// <summary>Checks every <c>ha:postgresql</c> resource in the configuration.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in DatabaseFileChecks.PrimitivesOf(configuration, PostgresSettings.Metadata.Agent))
        {
            if (primitive.Parameters.FindFirst("synchronous") is { Value: "off" } off
                && primitive.Parameters.FindFirst("max_loss") is null)
            {
                DatabaseFileChecks.Warn(
                    "HA2131", off.Origin, $"'{primitive.Id}': commits do not wait for a standby and the parameter max_loss (how much WAL a failover may lose) is not set, so "
                    + "no standby is promoted when the primary fails", "set max_loss to the bytes of WAL that a failover may lose, "
                    + "or make commits wait for a standby with synchronous = quorum (PostgreSQL's quorum commit)", diagnostics);
            }

            DatabaseFileChecks.CheckWhenAlone(configuration, primitive, diagnostics);
            DatabaseFileChecks.Check(configuration, primitive, diagnostics);
        }
    }
}
