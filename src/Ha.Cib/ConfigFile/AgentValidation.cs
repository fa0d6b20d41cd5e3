using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The extra checks and sections that the built-in agents add to the validation of a configuration file. The
/// caller supplies them, because this assembly must not depend on the agents' assemblies.</summary>
/// <param name="Parameters">The check of each resource's parameters.</param>
/// <param name="Checks">Checks that run on the whole configuration after it has been read.</param>
/// <param name="Sections">Top-level sections that belong to an agent.</param>
public sealed record AgentValidation(
    AgentParameterValidator Parameters, IReadOnlyList<ConfigurationCheck> Checks, IReadOnlyList<AgentSection> Sections)
{
    /// <summary>The cluster's configuration, whose invalid parameters cause only warnings. If it is null, that of the
    /// <see cref="ClusterNodes"/> is used.</summary>
    public Configuration? Committed { get; init; }
}

/// <summary>A top-level section of the configuration file that belongs to a built-in agent, such as <c>vrrp</c>. The
/// section itself does not become part of the CIB.</summary>
/// <param name="Key">The name of the section. It must also be listed in <see cref="SchemaCatalog.Root"/>.</param>
/// <param name="Schema">The section's keys, for hocon/reference.conf.</param>
public sealed record AgentSection(string Key, IReadOnlyList<SchemaSection> Schema)
{
    /// <summary>Reads the section and reports its errors and warnings.</summary>
    internal Action<FileScope> Validate { get; init; } = static _ => { };

    /// <summary>Given the file's root, adds the resources and constraints that the section stands for.</summary>
    internal Func<FileScope, Configuration, Configuration> Expand { get; init; } = static (_, same) => same;
}
