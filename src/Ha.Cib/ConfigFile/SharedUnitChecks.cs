using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds a systemd unit that two resources manage.</summary>
internal static class SharedUnitChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var owners = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate).Where(one => one.Agent is { Class: "systemd" }))
        {
            var unit = primitive.Agent!.Type.Replace(".service", "", StringComparison.Ordinal);
            if (!owners.TryAdd(unit, primitive.Id))
            {
                diagnostics.Warning(
                    "HA2231", new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column),
                    $"'{primitive.Id}' and '{owners[unit]}' both manage the unit {unit}, so it could run on two nodes at once, and a stop of one resource would stop the other",
                    "keep one resource for the unit; to run it on several nodes, make that a clone");
            }
        }
    }
}
