using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Databases.Settings;

/// <summary>Configuration checks shared by all single-primary database agents. They warn about configurations that can
/// lose data.</summary>
public static class DatabaseFileChecks
{
    /// <summary>Returns all primitives that use the given agent.</summary>
    public static IEnumerable<Primitive> PrimitivesOf(Configuration configuration, AgentName agent) =>
        configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Where(primitive => primitive.Agent == agent);

    /// <summary>Warns if fencing is not configured, or failures can ban the resource.</summary>
    public static void Check(Configuration configuration, Primitive primitive, DiagnosticList diagnostics)
    {
        var hasDevice = configuration.Resources.OfType<Primitive>().Any(device => device.IsFencingDevice);
        if (!configuration.IsFencingEnabled || !(hasDevice || WatchdogPromise.IsUsable(configuration)))
        {
            Warn(
                "HA2133", primitive.Origin, $"'{primitive.Id}': without fencing, an unreachable primary may keep serving stale reads and keep the "
                    + $"virtual IP after a failover", "enable fencing and configure a fence device for each node", diagnostics);
        }

        if (FiniteThreshold(configuration, primitive.Id) is { Value: var count } limit)
        {
            Warn(
                "HA2119", limit.Origin,
                $"'{primitive.Id}': with migration-threshold = {count}, a replica stays stopped after that many failures, although it could run again. "
                + "Commits on the primary can then block while they wait for a replica",
                $"remove migration-threshold from '{primitive.Id}'", diagnostics);
        }
    }

    /// <summary>Warns of <c>when_alone = go-on</c> where one failure would leave a replica. For a pair it is the
    /// default.</summary>
    public static void CheckWhenAlone(Configuration configuration, Primitive primitive, DiagnosticList diagnostics)
    {
        if (primitive.Parameters.FindFirst("when_alone") is { Value: "go-on" } alone
            && primitive.Parameters.FindFirst("synchronous") is not { Value: "off" }
            && Witnesses.OtherNodes(configuration).Count > 2
            && !AgentDefaults.IsPairOrSingle(configuration, primitive.Id))
        {
            Warn(
                "HA2132", alone.Origin, $"'{primitive.Id}': the parameter when_alone = go-on lets commits continue while no replica is connected, and such commits exist only on the primary",
                "set when_alone = wait to block commits until a replica is connected, or accept that a failover can lose them", diagnostics);
        }
    }

    /// <summary>Returns the migration-threshold that applies to a database, unless it sets no limit.</summary>
    public static NameValue? FiniteThreshold(Configuration configuration, string id)
    {
        var threshold = MetaAttributes.ThresholdOf(configuration, id);
        return int.TryParse(threshold?.Value, CultureInfo.InvariantCulture, out var count)
            && count is > 0 and < 1_000_000
            ? threshold : null;
    }

    /// <summary>Adds a warning at the given position in the configuration file.</summary>
    public static void Warn(string code, Origin at, string text, string fix, DiagnosticList diagnostics) =>
        diagnostics.Warning(code, new Position(at.File ?? "", at.Line, at.Column), text, fix);
}
