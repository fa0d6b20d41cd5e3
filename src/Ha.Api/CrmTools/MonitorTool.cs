using System.Xml.Linq;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmMon;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates crm_mon, which always prints once here. Based on crm_mon(8).</summary>
internal static class MonitorTool
{
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("one-shot", '1', None), new("as-xml", 'X', None), new("output-as", ' ', Required),
        new("inactive", 'r', None),
        new("group-by-node", 'n', None), new("show-node-attributes", 'A', None), new("failcounts", 'f', None),
        new("operations", 'o', None), new("disable-ncurses", 'N', None), new("verbose", 'V', None),
        new("daemonize", 'd', None), new("pid-file", 'p', Required), new("interval", 'i', Required),
        new("as-html", 'h', Required), new("output-to", ' ', Required), new("show-detail", 'R', None),
        new("tickets", 'c', None), new("include", 'I', Required), new("exclude", 'U', Required),
        new("timing-details", 't', None), new("neg-locations", 'L', None), new("fence-history", 'm', Optional),
        new("hide-headers", 'D', None), new("pending", 'j', None), new("simple-status", 's', None),
    ];

    private static readonly string[] s_summary = ["stack", "dc", "times", "counts", "maint-mode"];
    private static readonly string[] s_fencing = ["fencing-failed", "fencing-pending", "fencing-succeeded"];
    private static readonly string[] s_usual = [.. s_summary, "nodes", "resources", "failures", .. s_fencing[..2]];

    private static readonly string[] s_all =
        [.. s_usual, "fencing-succeeded", "options", "attributes", "failcounts", "operations", "tickets", "bans"];

    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        if (options.Has("daemonize"))
        {
            return new ToolOutcome.Fail(
                ExitCode.Unknown, "--daemonize is not supported, so ClusterMon resources do not work. To read the cluster status from a script, use 'ha status --json'.");
        }

        var format = options.Has("as-xml") ? "xml" : options["output-as"] ?? "text";
        if (format is not ("xml" or "text") || options.Has("as-html") || options["output-to"] is not (null or "-"))
        {
            return new ToolOutcome.Fail(ExitCode.Unknown, "Only text and XML on standard output are supported.");
        }

        if (SectionsOf(options, format == "xml" ? s_all : s_usual) is not { } sections)
        {
            return new ToolOutcome.Fail(
                ExitCode.Usage, $"--include and --exclude take these sections: all, none, summary, fencing, {string.Join(", ", s_all)}.");
        }

        var status = StatusOf(context);
        if (format == "text")
        {
            return options.Has("simple-status") ? OneLine(status, context)
                : new ToolOutcome.Print(status.ToText(sections, options.Has("inactive"), options.Has("group-by-node")));
        }

        var elements = status.ToXml().Where(one => SectionsIn(one.Name.LocalName).Any(sections.Contains));
        return options.Has("as-xml")
            ? Print(new XElement("crm_mon", new XAttribute("version", EmulatedPacemaker.Version), elements))
            : Result("crm_mon", elements);
    }

    /// <summary>Returns the cluster's state. Without an epoch, the CIB still shows lost nodes as online.</summary>
    public static MonitorStatus StatusOf(ToolContext context)
    {
        var status = context.Cib.Status with
        {
            HasQuorum = context.HasQuorum,
            Nodes = [.. context.Cib.Status.Nodes.Select(state => context.Reachable?.Contains(state.Name) is false
                ? state with { IsMember = false, MemberSince = 0, IsProcessUp = false, Join = "down" } : state)],
        };
        return new MonitorStatus(
            context.Cib with { Status = status }, context.ClusterNow, isLive: context.FileText is null)
        {
            LastChange = context.LastChange,
            IsInternal = name => RecordRegistry.IsNodeRecord(context.Cib, name),
        };
    }

    /// <summary>Returns the document that a tool prints with --output-as=xml.</summary>
    public static ToolOutcome.Print Result(string tool, IEnumerable<XElement> content) => Print(new XElement(
        "pacemaker-result", new XAttribute("api-version", "2.25"), new XAttribute("request", tool), content,
        new XElement("status", new XAttribute("code", 0), new XAttribute("message", "OK"))));

    // Each element is on its own line, because agents parse the output line by line.
    private static ToolOutcome.Print Print(XElement root) =>
        new("<?xml version=\"1.0\"?>\n" + root.ToString().Replace(" />", "/>", StringComparison.Ordinal));

    private static ToolOutcome.Print OneLine(MonitorStatus status, ToolContext context)
    {
        var problems = status.UnavailableNodes.Select(node => $"offline node: {node}")
            .Concat(context.HasQuorum && context.Cib.FindCoordinator() is not null ? [] : ["No DC"]).ToList();
        string Count(string name) => status.ToXml().Elements(name).Attributes("number").First().Value;
        return problems.Count > 0 ? new($"CLUSTER WARN: {string.Join(", ", problems)}") { Code = ExitCode.Failed }
            : new($"CLUSTER OK: {Count("nodes_configured")} nodes online, {Count("resources_configured")} resource instances configured");
    }

    private static string[] SectionsIn(string element) => element switch
    {
        "summary" => [.. s_summary, "options"],
        "node_attributes" => ["attributes"],
        "node_history" => ["failcounts", "operations"],
        "fence_history" => s_fencing,
        _ => [element],
    };

    private static HashSet<string>? SectionsOf(ToolOptions options, string[] usual)
    {
        var sections = usual.ToHashSet(StringComparer.Ordinal);
        foreach (var (isIncluded, word) in options.All.SelectMany(Choices))
        {
            string[] named = word switch
            {
                "all" or "none" => s_all,
                "summary" => s_summary,
                "fencing" => s_fencing,
                _ => [word],
            };
            if (!named.All(s_all.Contains))
            {
                return null;
            }

            sections = [.. isIncluded == (word != "none") ? sections.Union(named) : sections.Except(named)];
        }

        return sections;
    }

    private static IEnumerable<(bool IsIncluded, string Word)> Choices((string Name, string Value) option) =>
        option switch
    {
        ("include" or "exclude", var list) => list.Split(',').Select(word => (option.Name == "include", word)),
        ("show-node-attributes", _) => [(true, "attributes")],
        ("failcounts" or "operations" or "tickets", _) => [(true, option.Name)],
        ("timing-details", _) => [(true, "operations")],
        ("neg-locations", _) => [(true, "bans")],
        ("hide-headers", _) => [(false, "summary")],
        ("fence-history", not "1") => [(option.Value != "0", "fencing")],
        _ => [],
    };
}
