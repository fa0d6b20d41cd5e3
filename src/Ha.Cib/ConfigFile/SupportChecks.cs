using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about settings that are parsed, stored and displayed but not implemented, so that users do not rely
/// on them, and refuses those that a running cluster would act on wrongly. When you implement a setting, remove it from
/// the list here, or change its <see cref="OptionSupport"/>.</summary>
internal static class SupportChecks
{
    /// <summary>The meta attribute that makes a resource provide a guest node.</summary>
    public const string GuestNode = "remote-node";

    /// <summary>The alternative to remote and guest nodes.</summary>
    public const string InsteadOfRemoteNodes =
        "install ha on the machine that was to be the remote or guest node, and add that machine as a non-voting node with 'ha node add NAME=ADDRESS --votes 0'";

    private static readonly string[] s_options = OptionKeys.NamesOf(OptionSupport.Unsupported);

    // Remote and guest nodes would need a remote executor, which is not implemented.
    private static readonly string[] s_metaAttributes =
    [
        "container-attribute-target", "remote-addr", "remote-port", "remote-connect-timeout",
        "remote-allow-migrate",
    ];

    /// <summary>False for a cluster option that is stored but has no effect.</summary>
    public static bool IsSupported(PropertyDefinition option) =>
        !OptionKeys.NamesOf(OptionSupport.Unsupported, OptionSupport.Accepted).Contains(option.Name);

    /// <summary>True for the agent that connects to a remote node (Pacemaker Remote).</summary>
    public static bool IsRemoteConnection(AgentName? agent) =>
        agent is { Class: "ocf", Provider: "pacemaker", Type: "remote" };

    private static bool NeedsDlm(AgentName agent, Resource resource) => agent switch
    {
        { Class: "ocf", Type: "controld" or "lvmlockd" or "clvm" or "clvmd" or "o2cb" } => true,
        { Class: "systemd" or "service" or "lsb", Type: "dlm" or "dlm.service" } => true,
        { Class: "ocf", Type: "Filesystem" } => resource.Parameters.EffectiveValue("fstype") == "gfs2"
            && resource.Parameters.EffectiveValue("options")?.Contains("lock_nolock", StringComparison.Ordinal) != true,
        _ => false,
    };

    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var resource in configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates))
        {
            if (((resource as Primitive)?.Agent ?? (resource as Template)?.Agent) is { } agent
                && NeedsDlm(agent, resource))
            {
                diagnostics.Error(
                    "HA2232", new Position(resource.Origin.File ?? "", resource.Origin.Line, resource.Origin.Column),
                    $"'{resource.Id}' needs DLM, which is not supported. DLM asks Pacemaker's fencer, so its locks would stay blocked after a node fails",
                    "mount a file system such as XFS on one node at a time instead of GFS2 or OCFS2, and use LVM's system ID instead of lvmlockd");
            }

            var guest = resource.Meta.FindFirst(GuestNode);
            if (guest is not null || IsRemoteConnection(
                (resource as Primitive)?.Agent ?? (resource as Template)?.Agent))
            {
                var at = guest?.Origin ?? resource.Origin;
                diagnostics.Error(
                    "HA2014", new Position(at.File ?? "", at.Line, at.Column),
                    $"'{resource.Id}' defines a {(guest is null ? "remote" : "guest")} node, which is not supported",
                    InsteadOfRemoteNodes);
            }
        }

        foreach (var location in configuration.Constraints.OfType<LocationConstraint>())
        {
            Warn(
                location is { ResourceDiscovery: "never", Score: { } score } && !score.StartsWith('-'), location.Origin,
                $"'{location.Id}': unless the constraint's score is negative, its setting resource-discovery = never", diagnostics);
        }

        CheckNames(configuration.Properties, s_options, PropertyCatalog.Cluster, "the option ", diagnostics);
        CheckNames(
            configuration.ResourceDefaults, s_metaAttributes, PropertyCatalog.Meta, "the rsc-defaults setting ", diagnostics);
        foreach (var resource in configuration.Resources.SelectMany(ResourceTree.Of))
        {
            CheckNames(resource.Meta, s_metaAttributes, PropertyCatalog.Meta, $"'{resource.Id}': the meta attribute ",
                diagnostics);
        }
    }

    private static void CheckNames(
        ValueList<AttributeSet> sets, string[] names, IReadOnlyList<PropertyDefinition> catalog, string what,
        DiagnosticList diagnostics)
    {
        foreach (var pair in sets.SelectMany(set => set.Values)
            .Where(pair => names.Contains(pair.Name, StringComparer.Ordinal)))
        {
            var definition = catalog.First(known => known.Name == pair.Name);
            var isDefault = pair.Value is null || pair.Value == ValueChecks.Normalize(definition, definition.Default);
            Warn(!isDefault, pair.Origin, $"{what}{pair.Name}", diagnostics);
        }
    }

    private static void Warn(bool isNonDefault, Origin at, string what, DiagnosticList diagnostics)
    {
        if (isNonDefault)
        {
            diagnostics.Warning(
                "HA2103", new Position(at.File ?? "", at.Line, at.Column),
                    $"{what} is not supported and has no effect");
        }
    }
}
