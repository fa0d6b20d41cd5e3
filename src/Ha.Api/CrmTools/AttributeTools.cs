using System.Globalization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates the Pacemaker tools that read and set attributes: crm_attribute, crm_master, attrd_updater,
/// crm_standby and crm_failcount. The functions have no side effects. Based on the man pages and on how agents call the
/// tools.</summary>
internal static class AttributeTools
{
    /// <summary>The options of crm_attribute and crm_master.</summary>
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("name", 'n', Required), new("attr-name", ' ', Required), new("update", 'v', Required),
        new("attr-value", ' ', Required), new("query", 'G', None), new("get-value", ' ', None),
        new("delete", 'D', None), new("delete-attr", ' ', None), new("node", 'N', Required),
        new("node-uname", 'U', Required), new("uname", 'u', Required), new("lifetime", 'l', Required),
        new("type", 't', Required), new("quiet", 'q', None), new("Quiet", 'Q', None), new("default", 'd', Required),
        new("promotion", 'p', Optional), new("utilization", 'z', None), new("set-name", 's', Required),
        new("id", 'i', Required), new("resource", 'r', Required), new("resource-id", ' ', Required),
        new("verbose", 'V', None), new("inhibit-policy-engine", '!', None),
    ];

    /// <summary>The options of crm_standby.</summary>
    public static readonly IReadOnlyList<ToolOption> StandbyOptions = Without("name", "attr-name", "resource", "resource-id");

    /// <summary>The options of crm_failcount. Pacemaker's -n selects one operation, which a cleanup cannot.</summary>
    public static readonly IReadOnlyList<ToolOption> FailCountOptions = Without("name", "attr-name", "id");

    /// <summary>The options of attrd_updater.</summary>
    public static readonly IReadOnlyList<ToolOption> UpdaterOptions =
    [
        new("name", 'n', Required), new("update", 'U', Required), new("value", 'v', Required), new("delete", 'D', None),
        new("query", 'Q', None), new("query-all", 'A', None), new("node", 'N', Required), new("private", 'p', None),
        new("delay", 'd', Required), new("update-both", 'B', Required), new("update-delay", 'Y', None),
        new("refresh", 'R', None), new("lifetime", 'l', Required), new("set", 's', Required),
        new("section", 'S', Required), new("quiet", 'q', None), new("verbose", 'V', None), new("wait", 'W', Required),
    ];

    /// <summary>Implements crm_attribute.</summary>
    public static ToolOutcome Attribute(ToolOptions options, ToolContext context)
    {
        var node = options["node"] ?? options["node-uname"] ?? options["uname"];
        var type = options["type"];
        if (options["lifetime"] is not (null or "reboot" or "forever"))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--lifetime must be reboot or forever.");
        }

        if (type is not (null or "nodes" or "forever" or "status" or "reboot" or "crm_config" or "rsc_defaults" or "op_defaults"))
        {
            return new ToolOutcome.Fail(ExitCode.Unknown, $"--type {type} is not supported. Use nodes, status, crm_config, rsc_defaults or op_defaults.");
        }

        if (options.Has("utilization"))
        {
            return Capacity(options, context, NodeOf(context, node));
        }

        if (type is "crm_config" or "rsc_defaults" or "op_defaults"
            || (type is null && node is null && !options.Has("lifetime") && !options.Has("promotion")))
        {
            return type is null or "crm_config" ? ClusterOption(options, context) : Default(options, context, type);
        }

        var isPromotion = options.Has("promotion");
        var name = isPromotion ? PromotionName(options["promotion"], context) : options["name"] ?? options["attr-name"];
        if (string.IsNullOrEmpty(name))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, isPromotion
                ? "No resource was specified. Use --promotion=RESOURCE or set OCF_RESOURCE_INSTANCE."
                : "--name is required.");
        }

        var lifetime = options["lifetime"] ?? (isPromotion || type is "status" or "reboot" ? "reboot" : "forever");
        return OnNode(options, context, NodeOf(context, node), name, lifetime is "forever", IsQuiet(options));
    }

    // Returns the options of a tool that works on one fixed attribute.
    private static ToolOption[] Without(params string[] names) => [.. Options.ExceptBy(
        [.. names, "type", "default", "promotion", "utilization", "set-name"], option => option.Name)];

    // Handles --utilization, which reads or sets a node's capacity. A value set with this option takes precedence over
    // the one in the configuration file.
    private static ToolOutcome Capacity(ToolOptions options, ToolContext context, string node)
    {
        if ((options["name"] ?? options["attr-name"]) is not { Length: > 0 } name)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--name is required.");
        }

        var isChange = IsChange(options);
        var kept = CibChange.CapacityPrefix + name;
        var value = Value(context.Cib, node, kept)
            ?? context.Cib.Configuration.Nodes.FirstOrDefault(known => known.Name == node)?.Utilization.EffectiveValue(
                name)
            ?? options["default"];
        return (isChange, value) switch
        {
            // A node that is a member but is not in the configuration yet gets a transient value, which lasts until the
            // node leaves the cluster.
            (true, _) => OnNode(
                options, context, node, kept,
                options["lifetime"] is not "reboot" && context.Cib.Configuration.Nodes.Any(known => known.Name == node),
                isQuiet: true),
            (false, null) => new ToolOutcome.Fail(ExitCode.NoSuchObject, $"{node} has no utilization attribute {name}."),
            _ => new ToolOutcome.Print(IsQuiet(options) ? value! : $"scope=nodes  name={name} value={value}"),
        };
    }

    /// <summary>Implements crm_master, which manages the promotion score of the calling agent's resource. The default
    /// lifetime is "forever", unlike that of crm_attribute --promotion.</summary>
    public static ToolOutcome Promotion(ToolOptions options, ToolContext context)
    {
        var name = PromotionName(options["resource"] ?? options["resource-id"], context);
        return name.Length == 0
            ? new ToolOutcome.Fail(ExitCode.Usage, "No resource was specified. Use -r or set OCF_RESOURCE_INSTANCE.")
            : OnNode(
                options, context, NodeOf(context, options["node"] ?? options["uname"] ?? options["node-uname"]), name,
                options["lifetime"] is not "reboot", IsQuiet(options));
    }

    /// <summary>Implements crm_standby.</summary>
    public static ToolOutcome Standby(ToolOptions options, ToolContext context)
    {
        var node = NodeOf(context, options["node"] ?? options["uname"] ?? options["node-uname"]);
        if (options.Has("query") || options.Has("get-value") || !IsChange(options))
        {
            var value = Value(context.Cib, node, AttributeName.Standby) ?? "off";
            return new ToolOutcome.Print(IsQuiet(options) ? value : $"scope=nodes  name=standby value={value}");
        }

        return OnNode(options, context, node, AttributeName.Standby, options["lifetime"] is not "reboot", isQuiet: true);
    }

    /// <summary>Implements crm_failcount. A query returns the sum over all operations of the resource, and a delete
    /// runs a resource cleanup.</summary>
    public static ToolOutcome FailCount(ToolOptions options, ToolContext context)
    {
        var resource = options["resource"] ?? options["resource-id"] ?? context.Resource;
        var node = NodeOf(context, options["node"] ?? options["uname"] ?? options["node-uname"]);
        if (string.IsNullOrEmpty(resource))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--resource is required.");
        }

        if (IsDeletion(options) || (options["update"] ?? options["attr-value"]) is "0")
        {
            return new ToolOutcome.Change(new CibChange.Cleanup(resource, node, "crm_failcount"));
        }

        if (IsChange(options))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "A fail count cannot be set. Use --delete to clear it.");
        }

        var prefix = $"fail-count-{resource}#";
        var counts = (context.Cib.Status.Find(node)?.Attributes ?? [])
            .SelectMany(set => set.Values)
            .Where(pair => pair.Name.StartsWith(prefix, StringComparison.Ordinal) || pair.Name == prefix[..^1])
            .Select(pair => pair.Value ?? "0")
            .ToList();
        var count = counts.Contains("INFINITY", StringComparer.Ordinal)
            ? "INFINITY"
            : counts.Sum(text => long.TryParse(text, out var one) ? one : 0).ToString(CultureInfo.InvariantCulture);
        return new ToolOutcome.Print(IsQuiet(options)
            ? count
            : $"scope=status  name=fail-count-{resource} value={count}");
    }

    /// <summary>Implements attrd_updater. The --private option has no effect: such an attribute is stored like any
    /// other transient attribute, so it is visible on all nodes at once and is removed when its node leaves the
    /// cluster.</summary>
    public static ToolOutcome Updater(ToolOptions options, ToolContext context)
    {
        if (options.Has("refresh"))
        {
            return ToolOutcome.Of([.. EndOfDelays(context.Cib.Status)]);
        }

        if (options["delay"] is { } text && !IntervalText.TryParse(text, out _))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--delay needs a duration, such as 5s.");
        }

        if (options["name"] is not { Length: > 0 } name)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--name is required.");
        }

        var node = NodeOf(context, options["node"]);
        if (options.Has("query") || options.Has("query-all"))
        {
            var nodes = options.Has("query-all") || options["node"] is { Length: 0 }
                ? context.Cib.Status.Nodes.Select(state => state.Name)
                : [node];
            var lines = nodes
                .Select(one => (Node: one, Value: Transient(context.Cib, one, name)))
                .Where(pair => pair.Value is not null)
                .Select(pair => $"name=\"{name}\" host=\"{pair.Node}\" value=\"{pair.Value}\"")
                .ToList();
            return lines.Count > 0
                ? new ToolOutcome.Print(string.Join('\n', lines))
                : new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Could not query value of {name}: attribute does not exist");
        }

        var value = options["update"] ?? options["value"] ?? options["update-both"];
        if (value is null && !options.Has("delete"))
        {
            return options.Has("update-delay")
                ? new ToolOutcome.Fail(ExitCode.Unknown, "--update-delay is not supported, because a delay is not stored. Add --delay to each update instead.")
                : new ToolOutcome.Fail(ExitCode.Usage, "Specify --update, --delete or --query.");
        }

        var step = Write(context, node, name, options.Has("delete") ? null : value, isPermanent: false);
        var delay = DelayOf(options["delay"]);

        // The first value of an attribute is set at once. Dampening suppresses flapping between values, and there is no
        // earlier value yet.
        var isKnown = context.Cib.Status.Find(node)?.Attributes.EffectiveValue(name) is not null;
        return delay > 0 && step is not ToolOutcome.Print && isKnown
            ? new ToolOutcome.Dampen(node, name, options.Has("delete") ? null : value, delay) : step;
    }

    // Returns the changes that put all delayed values into effect.
    private static IEnumerable<CibChange> EndOfDelays(Status status) =>
        from state in status.Nodes
        from pair in state.Attributes.SelectMany(set => set.Values)
        where pair.Name.StartsWith(DampenedValues.Prefix, StringComparison.Ordinal)
        let name = pair.Name[DampenedValues.Prefix.Length..]
        from step in (NameValue[])[new(name, DampenedValues.Delayed(state, name)?.Value), new(pair.Name, null)]
        select new CibChange.SetAttribute(state.Name, step.Name, step.Value, IsPermanent: false, CibChange.AgentReason);

    // Parses a delay such as "5", "5s", "500ms" or "1m" to seconds, rounded up.
    private static long DelayOf(string? text) =>
        text is not null && IntervalText.TryParse(text, out var delay) ? (long)Math.Ceiling(delay.TotalSeconds) : 0;

    /// <summary>Returns a node attribute: the transient value if there is one, and otherwise the permanent
    /// value.</summary>
    public static string? Value(Cib cib, string node, string name) =>
        Transient(cib, node, name) ?? Permanent(cib, node, name);

    private static ToolOutcome OnNode(
        ToolOptions options, ToolContext context, string node, string name, bool isPermanent, bool isQuiet)
    {
        if (context.Cib.Status.Find(node) is null && context.Cib.Configuration.Nodes.All(known => known.Name != node))
        {
            return new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Node {node} does not exist.");
        }

        if (IsDeletion(options))
        {
            return (isPermanent ? DeleteConfigured(options, context, node, name) : null)
                ?? Write(context, node, name, null, isPermanent);
        }

        if ((options["update"] ?? options["attr-value"]) is { } wanted)
        {
            return Write(
                context, node, name, ApplyIncrement(wanted, CurrentValue(context.Cib, node, name, isPermanent)),
                isPermanent);
        }

        var value = CurrentValue(context.Cib, node, name, isPermanent) ?? options["default"];
        if (value is null)
        {
            return new ToolOutcome.Fail(ExitCode.NoSuchObject, $"{node} has no attribute {name}.");
        }

        return new ToolOutcome.Print(isQuiet
            ? value
            : $"scope={(isPermanent ? "nodes" : "status")}  name={name} value={value}");
    }

    private static ToolOutcome ClusterOption(ToolOptions options, ToolContext context)
    {
        if ((options["name"] ?? options["attr-name"]) is not { Length: > 0 } name)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--name is required.");
        }

        // An option has one value, whichever of its names a caller uses.
        var (configuration, current) = (context.Cib.Configuration, OptionNames.ToPacemaker3(name));
        var stored = configuration.Property(current) is null ? name : current;
        var present = configuration.Property(stored)
            ?? (name == "cluster-name" && configuration.ClusterName.Length > 0 ? configuration.ClusterName : null);
        if (IsDeletion(options))
        {
            return IsConfigured(configuration.Properties, stored)
                ? CibUpdate.SetValue(
                    context, cib => CibEdit.Section(cib, "crm_config")!, "cluster_property_set", OptionNames.ToPacemaker21(stored), null)
                : ToolOutcome.Of(present is null ? [] : [new CibChange.SetProperty(stored, null, "crm_attribute")]);
        }

        if ((options["update"] ?? options["attr-value"]) is { } wanted)
        {
            CibChange.SetProperty[] changes =
            [
                new(OptionSets.Prefix + current, options["set-name"], "crm_attribute"), new(
                    current, wanted, "crm_attribute"),
            ];
            return ToolOutcome.Of(
                [.. changes.Where(one => one.Value is not null && one.Value != configuration.Property(one.Name))]);
        }

        return (present ?? options["default"]) is { } value
            ? new ToolOutcome.Print(IsQuiet(options) ? value : $"scope=crm_config  name={name} value={value}")
            : new ToolOutcome.Fail(ExitCode.NoSuchObject, $"The cluster option {name} is not set.");
    }

    private static ToolOutcome Default(ToolOptions options, ToolContext context, string section)
    {
        if ((options["name"] ?? options["attr-name"]) is not { Length: > 0 } name)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--name is required.");
        }

        if (IsChange(options))
        {
            return CibUpdate.SetValue(
                context, cib => CibEdit.Section(cib, section)!, "meta_attributes", name, options["update"] ?? options["attr-value"],
                PairIds.Of(options));
        }

        var configuration = context.Cib.Configuration;
        var sets = section == "op_defaults" ? configuration.OperationDefaults : configuration.ResourceDefaults;
        return (sets.EffectiveValue(name) ?? options["default"]) is { } value
            ? new ToolOutcome.Print(IsQuiet(options) ? value : $"scope={section}  name={name} value={value}")
            : new ToolOutcome.Fail(ExitCode.NoSuchObject, $"The default {name} is not set.");
    }

    /// <summary>True if a value comes from the configuration, so that deleting it needs a new revision. Deleting an
    /// override brings the configured value back.</summary>
    public static bool IsConfigured(ValueList<AttributeSet> sets, string name) => sets.FindFirst(name) is not null
        && sets.Where(set => set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal)).FindFirst(name) is null;

    private static ToolOutcome? DeleteConfigured(ToolOptions options, ToolContext context, string node, string name)
    {
        if (context.Cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node) is not { } known)
        {
            return null;
        }

        var (kind, sets, key) = options.Has("utilization") && known.Attributes.FindFirst(name) is null
            ? ("utilization", known.Utilization, options["name"] ?? options["attr-name"] ?? name)
            : ("instance_attributes", known.Attributes, name);
        return !IsConfigured(sets, key) ? null : CibUpdate.SetValue(
            context, cib => cib.Descendants("node").First(one => CibEdit.IdOf(one) == known.Id), kind, key, null);
    }

    // Returns the change that sets a node attribute. If the value is unchanged, nothing is written to the replicated
    // log, because agents set the same value on every monitor.
    private static ToolOutcome Write(ToolContext context, string node, string name, string? value, bool isPermanent) =>
        CurrentValue(context.Cib, node, name, isPermanent) == value
        || (isPermanent && context.Resource is not null && AgentHandover.IsSuccessorsScore(context.Cib, name))
            ? new ToolOutcome.Print("")
            : !isPermanent && context.Cib.Status.Find(node) is { } state
                && DampenedValues.Delayed(state, name) is not null
            ? new ToolOutcome.Dampen(node, name, value, 0)
            : new ToolOutcome.Change(new CibChange.SetAttribute(node, name, value, isPermanent, CibChange.AgentReason));

    // Evaluates "name++" and "name+=5" as increments of the current value.
    private static string ApplyIncrement(string wanted, string? present)
    {
        var plus = wanted.IndexOf('+', StringComparison.Ordinal);
        if (plus <= 0)
        {
            return wanted;
        }

        var step = wanted[plus..] switch
        {
            "++" => 1,
            ['+', '=', .. var text] when int.TryParse(text, CultureInfo.InvariantCulture, out var number) => number,
            _ => (int?)null,
        };
        return step is not { } by
            ? wanted
            : ((int.TryParse(present, out var before) ? before : 0) + by).ToString(CultureInfo.InvariantCulture);
    }

    private static string PromotionName(string? resource, ToolContext context)
    {
        var id = string.IsNullOrEmpty(resource) ? context.Resource ?? "" : resource;
        var colon = id.IndexOf(':', StringComparison.Ordinal);
        return id.Length == 0 ? "" : $"master-{(colon < 0 ? id : id[..colon])}";
    }

    private static bool IsQuiet(ToolOptions options) => options.Has("quiet") || options.Has("Quiet");

    private static bool IsChange(ToolOptions options) =>
        options.Has("update") || options.Has("attr-value") || IsDeletion(options);

    private static bool IsDeletion(ToolOptions options) => options.Has("delete") || options.Has("delete-attr");

    private static string? CurrentValue(Cib cib, string node, string name, bool isPermanent) =>
        isPermanent ? Permanent(cib, node, name) : Transient(cib, node, name);

    // As in Pacemaker's attrd, a query returns the latest value set, even while it is still being dampened.
    private static string? Transient(Cib cib, string node, string name) =>
        cib.Status.Find(node) is not { } state ? null
        : DampenedValues.Delayed(state, name) is { } delayed ? delayed.Value
        : state.Attributes.EffectiveValue(name);

    /// <summary>Returns the node that an option names, or the local node. Pacemaker compares node names without case,
    /// and some agents pass them in lowercase.</summary>
    public static string NodeOf(ToolContext context, string? given) => given is null ? context.Node
        : NodeNameMatch.Find(
            context.Cib.Configuration.Nodes.Select(node => node.Name)
                .Concat(context.Cib.Status.Nodes.Select(state => state.Name)), given) ?? given;

    private static string? Permanent(Cib cib, string node, string name) =>
        cib.Configuration.Nodes.FirstOrDefault(known => known.Name == node)?.Attributes.EffectiveValue(name);
}
