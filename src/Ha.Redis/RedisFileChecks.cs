using Ha.Databases.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Redis;

/// <summary>Configuration checks for <c>ha:redis</c>. Warns about settings that are valid but can lose data.</summary>
internal static class RedisFileChecks
{
    /// <summary>Checks every <c>ha:redis</c> resource in the configuration.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var primitive in DatabaseFileChecks.PrimitivesOf(configuration, RedisSettings.Metadata.Agent))
        {
            if (primitive.Parameters.FindFirst("accept_loss") is not { Value: "true" })
            {
                DatabaseFileChecks.Warn(
                    "HA2171", primitive.Origin, $"'{primitive.Id}': a write is safe only after the Redis command WAIT has confirmed that a replica has it. A failover can lose "
                    + "the last two seconds of writes that WAIT has not confirmed", "use WAIT after important writes, and set accept_loss = true to silence this warning", diagnostics);
            }

            DatabaseFileChecks.CheckWhenAlone(configuration, primitive, diagnostics);
            DatabaseFileChecks.Check(configuration, primitive, diagnostics);
        }
    }
}
