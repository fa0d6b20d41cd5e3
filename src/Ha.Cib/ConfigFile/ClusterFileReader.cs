using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The result of reading a cluster configuration file.</summary>
/// <param name="Configuration">The configuration; null if there are errors.</param>
/// <param name="Diagnostics">Errors and warnings, in source order.</param>
public sealed record ClusterFile(Configuration? Configuration, IReadOnlyList<Diagnostic> Diagnostics)
{
    /// <summary>True if the file has errors and cannot be used.</summary>
    public bool HasErrors => Configuration is null;
}

/// <summary>Reads and validates a HOCON cluster configuration file. Every error is reported with its position, and a
/// file with errors yields no configuration at all.</summary>
public static class ClusterFileReader
{
    /// <summary>Reads a configuration file and its drop-in files.</summary>
    /// <param name="parts">The main file first, then the files of conf.d sorted by name.</param>
    /// <param name="files">The source of included files.</param>
    /// <param name="environment">The environment variables that substitutions may use.</param>
    /// <param name="agents">Additional agent-specific checks; null for none.</param>
    /// <param name="cluster">The running cluster, whose nodes complete the file; null to read the file alone.</param>
    public static ClusterFile Read(
        IReadOnlyList<(string File, byte[] Bytes)> parts, IHoconFiles? files = null,
            HoconEnvironment? environment = null, AgentValidation? agents = null, ClusterNodes? cluster = null)
    {
        var document = HoconDocument.ParseAll(
            [.. parts.Select(part => (part.File, NormalizeLineEndings(part.Bytes)))], files, environment);
        if (document.Root is not { } read)
        {
            return new ClusterFile(null, document.Diagnostics);
        }

        var context = new ReadContext();
        if (read is not HoconObject root)
        {
            context.Diagnostics.Error("HA2013", read.At, "the configuration file must contain settings (key = value), not a list ([...])");
            return new ClusterFile(null, [.. document.Diagnostics, .. context.Diagnostics.Items]);
        }

        if (root.Fields.Count == 0)
        {
            context.Diagnostics.Error(
                "HA2109", root.At, "the file is empty, so applying it would remove every resource",
                "if that is intended, write 'resources {}' in the file (for examples, see /usr/share/doc/ha/hocon/examples)");
        }

        var configuration = ReadRoot(new FileScope(root, "", context), context, agents?.Sections ?? []);
        configuration = PlainSpelling.Of(configuration, agents?.Parameters.Metadata ?? []);
        cluster?.Check(configuration, context.Diagnostics);

        // After an error the file's own nodes are kept, so that each reference to a wrong name is not reported too.
        configuration = cluster is null || context.Diagnostics.Items.Any(item => item.Code == "HA2047")
            ? configuration : cluster.Complete(configuration);
        agents?.Parameters.Check(configuration, agents.Committed ?? cluster?.Committed, context.Diagnostics);
        ConfigurationChecks.Check(configuration, context, cluster?.Members);
        SupportChecks.Check(configuration, context.Diagnostics);
        ConfigurationCheck[] checks =
        [
            FencingChecks.Check, AddressChecks.Check, ClonedResourceChecks.Check, AddressServiceChecks.Check,
            CheckAttributes.Validate, PrimaryChecks.Check, SharedMountChecks.Check,
        ];
        foreach (var check in checks.Concat(agents?.Checks ?? []))
        {
            check(configuration, context.Diagnostics);
        }

        var order = parts.Select(part => part.File).ToList();
        return new ClusterFile(
            context.Diagnostics.HasErrors ? null : configuration,
            [
                .. document.Diagnostics.Where(item => !IsSupersededByError(item, context)).Concat(
                    context.Diagnostics.Items)
                    .OrderBy(item => order.IndexOf(item.At.File))
                    .ThenBy(item => item.At.File, StringComparer.Ordinal)
                    .ThenBy(item => item.At.Line)
                    .ThenBy(item => item.At.Column),
            ]);
    }

    // Converts classic Mac line endings (CR only) to LF. Otherwise a comment on the first line would swallow the whole
    // file.
    private static byte[] NormalizeLineEndings(byte[] bytes) =>
        bytes.Contains((byte)'\n') || !bytes.Contains((byte)'\r')
        ? bytes : [.. bytes.Select(one => one == (byte)'\r' ? (byte)'\n' : one)];

    /// <summary>Reads a configuration from a single string.</summary>
    public static ClusterFile ReadText(
        string text, string file = "cluster.conf", AgentValidation? agents = null) =>
        Read([(file, System.Text.Encoding.UTF8.GetBytes(text))], agents: agents);

    // True for a HOCON syntax warning at a position where schema validation already reports an error.
    private static bool IsSupersededByError(Diagnostic diagnostic, ReadContext context) =>
        diagnostic.Severity == Severity.Warning
        && context.Diagnostics.Items.Any(item => item.Severity == Severity.Error && item.At == diagnostic.At);

    private static Configuration ReadRoot(FileScope scope, ReadContext context, IReadOnlyList<AgentSection> sections)
    {
        var cluster = scope.Object("cluster");
        var name = cluster?.Text("name") ?? "";
        var properties = cluster?.Sets("properties", "cluster-options", PropertyCatalog.Cluster) ?? [];
        cluster?.RejectUnknownKeys(SchemaCatalog.Cluster);
        if (name.Length > 0)
        {
            NameChecks.Check(name, cluster!.PlaceOf("name"), context.Diagnostics);
        }

        RejectUnsupportedSections(scope);
        var templates = scope.Objects("templates").Select(item => ResourceReader.TemplateOf(item.Id, item.Body))
            .ToValueList();
        var resources = ResourceReader.Read(scope, context);
        var present = new List<AgentSection>();
        foreach (var section in sections)
        {
            if (scope.Object(section.Key) is { } body)
            {
                section.Validate(body);
                present.Add(section);
            }
        }

        var configuration = new Configuration
        {
            ClusterName = name,
            Properties = properties,
            Nodes = scope.Objects("nodes").Select(item => NodeOf(item.Id, item.Body)).ToValueList(),
            Quorum = MapOf(scope.Object("quorum"), PropertyCatalog.Quorum),
            Totem = MapOf(scope.Object("totem"), PropertyCatalog.Totem),
            ResourceDefaults = scope.Sets("rsc-defaults", "rsc-defaults", PropertyCatalog.Meta),
            OperationDefaults = scope.Sets("op-defaults", "op-defaults", PropertyCatalog.Operation),
            Resources = resources,
            Templates = templates,
            Constraints = ConstraintSection.Known.Read(scope).ToValueList(),
            FencingLevels = FencingTarget.Numbered(LevelsOf(scope, context)),
            Tags = TagsOf(scope).ToValueList(),
            Alerts = scope.Objects("alerts").Select(item => AlertReader.Read(item.Id, item.Body)).ToValueList(),
        };
        RejectUnknownKeys(scope);
        return present.Aggregate(configuration, (expanded, section) => section.Expand(scope, expanded));
    }

    private static void RejectUnsupportedSections(FileScope scope)
    {
        foreach (var (section, fix) in ((string, string)[])[
            ("bundles", "remove the bundles section"),
            ("acls", "remove the acls section. To grant access, list Unix users and @groups in the cluster options access-admins, access-operators and access-viewers")])
        {
            if (scope.Object(section) is { Fields.Count: > 0 } later)
            {
                scope.Diagnostics.Error(
                    "HA2014", later.Place, $"{section} are not supported", fix);
            }
        }
    }

    private static void RejectUnknownKeys(FileScope scope)
    {
        string[] names = [.. SchemaCatalog.Root.Keys.Select(key => key.Name)];
        foreach (var item in scope.Fields.Where(item =>
            !names.Contains(item.Name, StringComparer.Ordinal) && !item.Name.StartsWith('_')))
        {
            scope.Diagnostics.Error(
                "HA2009", item.At, $"unknown key {item.Name}",
                Suggestion.Nearest(item.Name, names) is { } meant
                    ? $"did you mean {meant}?"
                    : "remove the key, or start its name with an underscore (_) if it is only a variable for ${...} substitutions", length: item.Name.Length);
        }
    }

    private static Node NodeOf(string name, FileScope body)
    {
        var node = new Node
        {
            Name = name,
            Id = body.Text("id") ?? name,
            Addresses = body.Texts("addresses"),
            Votes = body.Integer("votes") ?? 1,
            Attributes = body.Sets("attributes", $"nodes-{name}", null),
            Utilization = body.Sets("utilization", $"nodes-{name}-utilization", null),
            Origin = body.At,
        };
        node = body.Boolean("witness") == true ? Witnesses.Mark(node) : node;
        body.RejectUnknownKeys(SchemaCatalog.Node);
        return node;
    }

    private static IEnumerable<FencingLevel> LevelsOf(FileScope scope, ReadContext context)
    {
        foreach (var item in scope.Object("fencing-levels")?.Fields ?? [])
        {
            var target = FencingTarget.Read(item.Name);
            if (target.Target is not null)
            {
                context.References.Add(new NameReference(NameKind.Node, item.Name, item.At, "fencing-levels"));
            }

            if (item.Value is not HoconArray levels)
            {
                context.Diagnostics.Error(
                    "HA2015", item.At,
                        $"fencing-levels.{item.Name} must be a list of lists, with one list of fence devices for each level, such as [[ipmi], [pdu1, pdu2]]");
                continue;
            }

            foreach (var (index, level) in levels.Items.Index())
            {
                var devices = level is HoconArray several ? several.Items.OfType<HoconScalar>().ToList()
                    : level is HoconScalar one ? [one]
                    : [];
                context.References.AddRange(devices.Select(device =>
                    new NameReference(NameKind.Device, device.Text, device.At, $"fencing-levels.{item.Name}")));
                yield return target with
                {
                    Index = index + 1,
                    Devices = devices.Select(device => device.Text).ToValueList(),
                    Origin = FileScope.OriginOf(item.At),
                };
            }
        }
    }

    private static IEnumerable<Tag> TagsOf(FileScope scope)
    {
        var tags = scope.Object("tags");
        return tags?.Fields.Select(item =>
        {
            NameChecks.Check(item.Name, item.At, tags.Diagnostics);
            return new Tag(item.Name, tags.Names(item.Name, NameKind.Resource), FileScope.OriginOf(item.At));
        }) ?? [];
    }

    private static ValueMap<string> MapOf(FileScope? scope, IReadOnlyList<PropertyDefinition> catalog) =>
        scope?.Attributes("", catalog)?.ToMap() ?? ValueMap<string>.Empty;
}
