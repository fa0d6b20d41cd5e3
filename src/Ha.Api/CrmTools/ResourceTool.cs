using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmMon;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates crm_resource. The functions have no side effects. Based on crm_resource(8).</summary>
internal static class ResourceTool
{
    private const string Reason = "crm_resource";

    private static readonly TimeSpan s_defaultWait = TimeSpan.FromHours(1);

    private static readonly ToolOption[] s_verbs =
    [
        new("get-parameter", 'g', Required), new("set-parameter", 'p', Required), new("delete-parameter", 'd', Required),
        new("locate", 'W', None), new("list", 'L', None), new("list-raw", 'l', None), new("cleanup", 'C', None),
        new("refresh", 'R', None), new("ban", 'B', None), new("move", 'M', None), new("clear", 'U', None),
        new("list-operations", 'O', None), new("list-all-operations", 'o', None), new("fail", 'F', None),
        new("query-xml", 'q', None), new("wait", ' ', None), new("restart", ' ', None),
    ];

    public static readonly IReadOnlyList<ToolOption> Options =
    [
        .. s_verbs, new("resource", 'r', Required), new("parameter-value", 'v', Required), new("meta", 'm', None),
        new("utilization", 'z', None), new("node", 'N', Required), new("host-uname", 'H', Required),
        new("quiet", 'Q', None), new("force", 'f', None), new("verbose", 'V', None), new("lifetime", 'u', Required),
        new("promoted", ' ', None), new("master", ' ', None), new("expired", 'e', None), new("timeout", 'T', Required),
    ];

    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        var (configuration, id) = (context.Cib.Configuration, options["resource"]);
        var node = (options["node"] ?? options["host-uname"]) is { } given
            ? AttributeTools.NodeOf(context, given) : null;
        if (node is not null && configuration.Nodes.All(one => one.Name != node))
        {
            return new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Node '{node}' not found");
        }

        var all = configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        var verb = options.LastOf([.. s_verbs.Select(one => one.Name)]);
        return (verb, all.Find(one => one.Id == id)) switch
        {
            ("list-raw", _) => new ToolOutcome.Print(string.Join('\n', all.OfType<Primitive>().Select(one => one.Id))),
            ("list" or null, _) => new ToolOutcome.Print(MonitorTool.StatusOf(context)
                .ToText(new HashSet<string> { "resources" }, showsInactive: true, isByNode: false)),
            ("refresh", _) when id is null =>
                ToolOutcome.Of([.. configuration.Resources.Select(one => new CibChange.Cleanup(one.Id, node, Reason))]),
            ("cleanup" or "refresh", _) => new ToolOutcome.Change(new CibChange.Cleanup(id, node, Reason)),
            ("list-operations" or "list-all-operations", _) =>
                ActivityTools.Operations(context, id, node, isAll: verb == "list-all-operations"),
            ("fail", _) => new ToolOutcome.Fail(ExitCode.Unknown, "--fail is not supported. HaCluster detects a failure when the resource's next monitor runs."),
            ("restart", _) when options.Has("promoted") || options.Has("master") =>
                new ToolOutcome.Fail(ExitCode.Unknown, "--restart cannot be limited to the promoted instance. Nothing was restarted."),
            ("wait", _) => Wait(options, null),
            ("clear", _) when id is null && options.Has("expired") =>
                ResourceMoves.Clear(context, [.. all.Select(one => one.Id)], node, onlyExpired: true),
            (_, null) => new ToolOutcome.Fail(ExitCode.NoSuchObject, id is null ? "--resource is required." : $"Resource {id} does not exist."),
            ("get-parameter", { } found) => Parameter(options, context, found, options[verb]!),
            ("set-parameter", { } found) => options["parameter-value"] is { } value
                ? Set(options, context, found, options[verb]!, value)
                : new ToolOutcome.Fail(ExitCode.Usage, "--parameter-value is required."),
            ("delete-parameter", { } found) => Set(options, context, found, options[verb]!, null),
            ("locate", { } found) => Locate(options, context.Cib, found),
            ("query-xml", { } found) =>
                new ToolOutcome.Print($"Resource XML:\n{ElementOf(XElement.Parse(CibUpdate.TextOf(context)), found)}"),
            ("restart", { } found) => Restart(options, context, found, node),
            (_, { } found) => ResourceMoves.Decide(verb, options, context, found, node),
        };
    }

    /// <summary>Returns where the primitives of a resource are active.</summary>
    public static IEnumerable<ActiveResource> ActiveParts(ToolContext context, Resource resource) =>
        MonitorTool.StatusOf(context).Active
            .Where(active => ResourceTree.Of(resource).Any(one => one.Id == InstanceId.ResourceOf(active.Id)));

    private static ToolOutcome Wait(ToolOptions options, CibChange? change) =>
        IntervalText.TryParse(options["timeout"] ?? "0", out var limit)
            ? new ToolOutcome.Wait(change, limit > TimeSpan.Zero ? limit : s_defaultWait)
            : new ToolOutcome.Fail(ExitCode.Usage, "--timeout needs a duration, such as 90 or 2min.");

    private static ToolOutcome Restart(ToolOptions options, ToolContext context, Resource resource, string? node)
    {
        var active = ActiveParts(context, resource).ToList();
        if (!active.Exists(one => node is null || one.Node == node))
        {
            return new ToolOutcome.Fail(
                ExitCode.NoSuchObject, $"{resource.Id} is not running {(node is null ? "anywhere" : $"on {node}")} and so cannot be restarted");
        }

        if (node is not null && active.Exists(one => one.Node != node))
        {
            return new ToolOutcome.Fail(
                ExitCode.Unknown, $"Restarting a clone on one node is not supported. Use --ban and then --clear, or 'ha restart {resource.Id} --rolling'.");
        }

        if (active.Exists(one => MaintenanceRules.IsUnmanaged(context.Cib, one.Id, one.Node)))
        {
            return new ToolOutcome.Fail(ExitCode.Failed, $"{resource.Id} is unmanaged or in maintenance mode, so it cannot be restarted.");
        }

        return Wait(options, new CibChange.SetMeta(resource.Id, RestartRequests.Attribute, "true", Reason));
    }

    // A meta attribute, and what an agent such as VirtualDomain measures at every monitor, is a runtime override.
    private static ToolOutcome Set(
        ToolOptions options, ToolContext context, Resource resource, string name, string? value)
    {
        var (kind, sets, overrideName) = options.Has("utilization")
            ? ("utilization", resource.Utilization, CibChange.CapacityPrefix + name)
            : options.Has("meta") ? ("meta_attributes", resource.Meta, name)
            : ("instance_attributes", resource.Parameters, null);
        var isMeasured = kind == "utilization" && resource.Meta.FindFirst(overrideName!) is not null;
        if (overrideName is null || (value is null && !isMeasured && AttributeTools.IsConfigured(sets, name)))
        {
            return CibUpdate.SetValue(context, cib => ElementOf(cib, resource), kind, name, value);
        }

        var change = new CibChange.SetMeta(resource.Id, overrideName, value, Reason);
        return kind == "utilization" && value == UtilizationOf(resource, name) ? new ToolOutcome.Print("")
            : ToolOutcome.Of([.. MemberRoles.Before(context.Cib, change), change]);
    }

    private static XElement ElementOf(XElement cib, Resource resource) =>
        CibEdit.Section(cib, "resources")!.Descendants()
        .First(one => one.Name.LocalName is "primitive" or "group" or "clone" or "master" or "bundle"
            && CibEdit.IdOf(one) == CibXmlWriter.IdOf(resource.Id));

    private static string? UtilizationOf(Resource found, string name) =>
        found.Meta.EffectiveValue(CibChange.CapacityPrefix + name) ?? found.Utilization.EffectiveValue(name);

    private static ToolOutcome Parameter(ToolOptions options, ToolContext context, Resource found, string name)
    {
        var sets = options.Has("meta") ? found.Meta : found.Parameters;

        // A child resource inherits the meta attributes of its clone or group, unless it sets them itself.
        var outer = options.Has("meta")
            ? context.Cib.Configuration.Resources
                .Where(resource => resource.Id != found.Id && ResourceTree.Of(resource).Contains(found))
                .SelectMany(resource => resource.Meta)
            : [];
        var value = options.Has("utilization") ? UtilizationOf(found, name)
            : sets.EffectiveValue(name) ?? outer.EffectiveValue(name);
        return value is null
            ? new ToolOutcome.Fail(ExitCode.NoSuchObject, $"Attribute '{name}' not found for '{found.Id}'")
            : new ToolOutcome.Print(value);
    }

    // Implements --locate. A group or clone counts as running on every node that runs one of its primitives.
    private static ToolOutcome Locate(ToolOptions options, Cib cib, Resource resource)
    {
        var parts = ResourceTree.Of(resource).OfType<Primitive>().Select(one => one.Id).ToList();
        var at = cib.Status.Nodes.Select(state => (state.Name, Roles: state.History
                .Where(history => parts.Contains(InstanceId.ResourceOf(history.ResourceId)))
                .Select(ClusterTools.RoleOf).ToList()))
            .Where(one => one.Roles.Exists(role => role != "Stopped"))
            .Select(one => options.Has("quiet") ? one.Name
                : $"resource {resource.Id} is running on: {one.Name}{(one.Roles.Contains("Promoted") ? " Promoted" : "")}")
            .ToList();
        return new ToolOutcome.Print(at.Count > 0 ? string.Join('\n', at)
            : options.Has("quiet") ? "" : $"resource {resource.Id} is NOT running");
    }
}
