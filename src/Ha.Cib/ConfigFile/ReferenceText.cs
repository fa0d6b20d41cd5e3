using System.Text;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Generates hocon/reference.conf, which lists every key with its default, type and description. The output is
/// itself a valid configuration file whose uncommented lines set options to their defaults.</summary>
public static class ReferenceText
{
    private const int MeaningColumn = 44;

    /// <summary>Returns the complete reference text.</summary>
    /// <param name="agents">The built-in agents.</param>
    public static string Write(IEnumerable<AgentMetadata> agents, IEnumerable<AgentSection>? sections = null)
    {
        var text = new StringBuilder();
        text.Append("""
            # The keys of cluster.conf, with their defaults. This file is generated from the source of HaCluster.
            # Durations need a unit (ns us ms s m h d, or usec msec sec min hr), or use ISO 8601, such as PT30S.
            # Booleans are true, false, yes, no, on or off. Scores are whole numbers, INFINITY or -INFINITY.


            """);
        text.Append("cluster {\n  properties {\n");
        Keys(text, [.. PropertyCatalog.Cluster.Where(SupportChecks.IsSupported)], "    ", isComment: false);
        text.Append("  }\n}\n\n# If the cluster uses corosync, copy the quorum and totem settings of corosync.conf here by hand.\n"
            + "# They are used only by 'ha rehearse' (failure simulation) and 'ha check'.\n"
            + "# They do not configure corosync.\nquorum {\n");
        Keys(text, PropertyCatalog.Quorum, "  ", isComment: false);
        text.Append("}\n\ntotem {\n");
        Keys(text, PropertyCatalog.Totem, "  ", isComment: false);
        text.Append(
            "}\n\n# Meta attributes. Set them in rsc-defaults for all resources, or in meta { } for one resource.\nrsc-defaults {\n");
        Keys(text, PropertyCatalog.Meta, "  ", isComment: true);
        text.Append(
            "}\n\n# Operation settings. Set them in op-defaults for all operations, or in op { ACTION { } } for one operation.\nop-defaults {\n");
        Keys(text, PropertyCatalog.Operation, "  ", isComment: true);
        text.Append("}\n");
        foreach (var section in SchemaCatalog.All.Concat((sections ?? []).SelectMany(one => one.Schema)))
        {
            text.Append('\n').Append("# ").Append(section.Path.Length == 0 ? "the root" : section.Path);
            text.Append(": ").Append(section.Meaning).Append('\n');
            Keys(text, section.Keys, "", isComment: true);
        }

        foreach (var agent in agents)
        {
            text.Append('\n').Append(Agent(agent));
        }

        return text.ToString();
    }

    /// <summary>Returns the reference text for one agent's parameters.</summary>
    public static string Agent(AgentMetadata agent)
    {
        var text = new StringBuilder();
        text.Append("# params of agent = \"").Append(agent.Agent).Append("\": ").Append(agent.ShortDescription).Append('\n');
        Keys(text, [.. agent.Parameters.Select(DefinitionOf)], "", isComment: true);
        return text.ToString();
    }

    private static PropertyDefinition DefinitionOf(AgentParameter parameter) => new(
        parameter.Name,
        parameter.Type switch
        {
            "boolean" => ValueKind.Boolean,
            "integer" => ValueKind.Integer,
            "second" => ValueKind.Duration,
            "select" => ValueKind.Word,
            _ => ValueKind.Text,
        },
        parameter.Default ?? "", parameter.ShortDescription + (parameter.IsRequired ? "; required" : ""), parameter.Words);

    private static void Keys(StringBuilder text, IReadOnlyList<PropertyDefinition> keys, string indent, bool isComment)
    {
        foreach (var key in keys)
        {
            var line = new StringBuilder(indent);
            line.Append(isComment || key.Default.Length == 0 ? "# " : "").Append(HoconWriter.Key(key.Name));
            line.Append(key.Kind switch
            {
                ValueKind.Object => " { ... }",
                ValueKind.List => " = [ ... ]",
                _ when key.Default.Length == 0 => " = ...",
                _ => $" = {HoconWriter.Line(HoconWriter.Text(key.Default))}",
            });
            text.Append(line.ToString().PadRight(MeaningColumn)).Append(" # ").Append(KindOf(key)).Append(key.Meaning);
            text.Append(key.Alias is null ? "" : $"; older name: {key.Alias}").Append('\n');
        }
    }

    private static string KindOf(PropertyDefinition key) => key.Kind switch
    {
        ValueKind.Boolean => "(boolean) ",
        ValueKind.Integer => "(whole number) ",
        ValueKind.Duration => "(duration) ",
        ValueKind.Size => "(size) ",
        ValueKind.Score => "(score) ",
        ValueKind.Percent => "(percentage) ",
        ValueKind.Word => $"({string.Join(" | ", key.Words)}) ",
        _ => "",
    };
}
