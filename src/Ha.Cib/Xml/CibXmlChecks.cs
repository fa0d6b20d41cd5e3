using Ha.Hocon;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Checks the consistency of a configuration read from CIB XML. As in Pacemaker, constraints and fencing
/// levels with dangling references are ignored, here with a warning.</summary>
internal static class CibXmlChecks
{
    /// <summary>Runs all checks.</summary>
    /// <returns>False if the configuration is too large to schedule in reasonable time.</returns>
    public static bool Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var resources = configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        var templates = configuration.Templates.Select(template => template.Id).ToHashSet(StringComparer.Ordinal);
        var known = resources.Select(resource => resource.Id)
            .Concat(templates)
            .Concat(configuration.Tags.Select(tag => tag.Id))
            .ToHashSet(StringComparer.Ordinal);
        CheckTemplates(resources, templates, diagnostics);
        ConstraintSection.Known.Check(configuration.Constraints, known, diagnostics);
        CheckLevels(configuration, known, diagnostics);
        ConfigFile.OrderLoopChecks.CheckXml(configuration, diagnostics);
        return CibSizeChecks.AreWithinLimits(configuration, resources, diagnostics);
    }

    private static void CheckTemplates(
        List<Resource> resources, HashSet<string> templates, DiagnosticList diagnostics)
    {
        foreach (var primitive in resources.OfType<Primitive>())
        {
            if (primitive.TemplateId is { } template && !templates.Contains(template) && !diagnostics.IsFull)
            {
                diagnostics.Error("HA4060", PlaceOf(primitive.Origin),
                    $"<primitive id=\"{primitive.Id}\">: there is no template '{template}'",
                    Suggestion.For(template, templates));
            }
        }
    }

    private static void CheckLevels(Configuration configuration, HashSet<string> known, DiagnosticList diagnostics)
    {
        var unknown = 0;
        foreach (var level in configuration.FencingLevels)
        {
            if (level.Index is < 1 or > 9)
            {
                diagnostics.Warning("HA4065", PlaceOf(level.Origin),
                    $"fencing level '{level.Id}' has the invalid index {level.Index} and is ignored", "use an index from 1 to 9");
            }

            foreach (var device in level.Devices
                .Where(device => !known.Contains(device) && ++unknown <= Diagnostic.Limit))
            {
                diagnostics.Warning("HA4066", PlaceOf(level.Origin),
                    $"fencing level '{level.Id}': there is no device '{device}', so this level cannot fence a node", Suggestion.For(device, known));
            }
        }
    }

    private static Position PlaceOf(Origin origin) => new(origin.File ?? "", origin.Line, origin.Column);
}
