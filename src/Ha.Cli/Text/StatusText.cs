using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Checks;

namespace Ha.Cli.Text;

/// <summary>Formats the output of <c>ha status</c> as text: the overall state, then problems with suggested commands,
/// then the node and resource tables.</summary>
internal static class StatusText
{
    private const int NameWidth = 22;

    public static string Of(StatusReply status)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"{(status.Cluster.Length == 0 ? "cluster" : status.Cluster)}  ");
        text.Append(status.State);
        text.Append(CultureInfo.InvariantCulture, $"   {status.NodesOnline} of {status.NodesTotal} nodes");
        text.Append(status.Quorate ? ", quorate" : ", no quorum");
        text.Append(status.FencingEnabled ? ", fencing on" : ", FENCING OFF");
        text.Append(CultureInfo.InvariantCulture, $", config rev {status.Revision}   {status.Transition}\n");
        text.Append(status.Conditions is { } conditions ? ConditionText.Brief(conditions)
            : string.Concat(status.Attention.Select(one => ConditionText.Line("  ! ", one.Text, one.Next))));
        text.Append(status.Procedures is null ? "" : $"\n{ProcedureText.Table(status.Procedures)}");
        AppendNodes(text, status);
        AppendResources(text, status);
        AppendFailover(text, status);
        text.Append(DatabaseText.Of(status.Databases ?? []));
        text.Append(status.Balancers is null ? "" : $"\n{BalancerText.Of(status.Balancers)}");
        return text.ToString();
    }

    /// <summary>Adds color to the overall state in the formatted text.</summary>
    public static string Paint(string text, string state)
    {
        var at = text.IndexOf($"  {state}   ", StringComparison.Ordinal);
        return at < 0 ? text : $"{text[..(at + 2)]}{Painted(state)}{text[(at + 2 + state.Length)..]}";
    }

    /// <summary>Formats a one-line summary with performance data, in the style of a Nagios plugin.</summary>
    public static string OneLine(StatusReply status)
    {
        var down = string.Join(", ", status.Resources.Where(one => one.Down).Select(one => one.Id));
        var worst = (down.Length > 0 || status.Attention.Count > 0 ? " -" : "")
            + (down.Length > 0 ? $" Not available: {down}." : "")
            + (status.Attention.Count > 0 ? $" {status.Attention[0].Text}" : "");
        return $"{status.State}{worst} | nodes={status.NodesOnline};;;0;{status.NodesTotal} revision={status.Revision}";
    }

    private static void AppendNodes(StringBuilder text, StatusReply status)
    {
        if (status.Nodes.Count == 0)
        {
            return;
        }

        var table = new TextTable(new(NameWidth), new(13, Gap: 1), new(9, IsNumber: true));
        table.Add("NODES", "state", "resources", "note");
        foreach (var node in status.Nodes)
        {
            var state = node.State + (node.Coordinator ? " *" : "");
            string[] notes = [node.Coordinator ? "* coordinator" : "", node.Note, VersionNote(status, node)];
            var note = string.Join("; ", notes.Where(part => part.Length > 0));
            table.Add($"{SymbolOf(node.State)} {node.Name}", state, $"{node.Tasks}", note);
        }

        text.Append('\n').Append(table);
        AppendSilences(text, status);
        if (status.Split is var (survivor, hangs))
        {
            var times = hangs.Select(one => $"{Math.Round(one.FencedAfterMs / 1000.0)} s for {one.Node}");
            text.Append(survivor is null ? "  In a split, a random delay decides which node survives."
                : $"  In a split, {survivor} survives.");
            text.Append(CultureInfo.InvariantCulture, $" The failover of a hung node takes {string.Join(" and ", times)}, plus the fencing and the start.\n");
        }
    }

    private static void AppendSilences(StringBuilder text, StatusReply status)
    {
        if (status.LostAfterMs is not { } limit || status.NodesTotal < 2)
        {
            return;
        }

        var silences = status.Nodes.Where(node => node.LongestSilenceMs is not null)
            .Select(node => string.Create(CultureInfo.InvariantCulture, $"{node.Name} {node.LongestSilenceMs / 1000.0:0.0} s"))
            .ToList();
        text.Append(CultureInfo.InvariantCulture, $"  A node counts as failed after {limit / 1000.0:0.##} s of silence (lost-after).");
        text.Append(silences.Count == 0 ? "\n" : $" Longest in the last 24 hours: {string.Join(", ", silences)}.\n");
    }

    private static void AppendResources(StringBuilder text, StatusReply status)
    {
        if (status.Resources.Count == 0)
        {
            text.Append(status.Revision == 0 ? "\nNo resources are configured yet. Run 'ha init' to create a configuration file, then 'ha apply'.\n" : "");
            return;
        }

        var table = new TextTable(new(NameWidth), new(22, Gap: 1), new(11, Gap: 1), new(12, Gap: 1), new(8, Gap: 1));
        table.Add("RESOURCES", "agent", "state", "on", "since", "failures");
        foreach (var resource in status.Resources)
        {
            AddResource(table, resource, "");
        }

        text.Append('\n').Append(table);
    }

    private static void AppendFailover(StringBuilder text, StatusReply status)
    {
        var rows = (
            from service in status.Resources
            let checks = StatusView.WithMembers(service).Where(one => one.Check is not null)
                .Select(one => $"{one.Id}: {CheckText(one)}").ToList()
            let isSingle = service is { Kind: "clone", PromotedOn: [] } || status.NodesTotal < 2
            where service.CanFailOverTo is not null && (checks.Count > 0 || !isSingle)
            let nodes = isSingle ? "-" : service.CanFailOverTo is { Count: > 4 } many ? $"{many.Count} nodes"
                : TextTable.List(service.CanFailOverTo!.DefaultIfEmpty("no node"))
            let notes = string.Join("; ", checks.Concat(ProofText(service)))
            select new[] { $"  {service.Id}", nodes + LocalStateText(service), notes }).ToList();
        if (rows.Count > 0)
        {
            var table = new TextTable(new(NameWidth), new(22, Gap: 1));
            table.Add("SERVICES", "can fail over to", "check");
            rows.ForEach(table.Add);
            text.Append('\n').Append(table);
        }
    }

    private static string LocalStateText(ResourceReply service) => service switch
    {
        { CanFailOverTo: [_, ..], LocalState: [var first, ..] paths } =>
            $" (without {first}{(paths.Count > 1 ? $" and {paths.Count - 1} more" : "")})",
        _ => "",
    };

    private static IEnumerable<string> ProofText(ResourceReply service)
    {
        if ((service.FailoverProved ?? service.FailoverTestFailed) is not { } test)
        {
            return [];
        }

        var changes = test.ChangedSince is [] ? "" : $" (changed since: {string.Join(", ", test.ChangedSince)})";
        return [$"failover {(service.FailoverProved is null ? "test FAILED" : "proved")} on {test.At.Split('T')[0]}{changes}"];
    }

    private static string CheckText(ResourceReply resource) => resource.Check switch
    {
        "none" => "no check, so a hang goes unnoticed",
        RemoteChecks.Verified => "verified by another node",
        RemoteChecks.Unreachable => "unreachable from other nodes",
        RemoteChecks.Pending => "being verified",
        _ => "not verified by another node",
    };

    private static void AddResource(TextTable table, ResourceReply resource, string indent)
    {
        var isCollective = resource.Members.Count > 0;
        var name = $"{indent}{(isCollective ? "▾" : SymbolOf(resource))} {resource.Id}";
        var on = resource.On.Count == 0 ? "-" : TextTable.List(resource.On.Select(node =>
            resource.PromotedOn.Contains(node) ? $"{node}^" : node));
        var since = isCollective ? "" : FormatAge(resource.SinceSeconds);
        var agent = isCollective ? resource.Kind : resource.Agent;
        var failures = resource.Cause.Length == 0 ? resource.Failures : $"{resource.Failures}  {resource.Cause}   ha why {resource.Id}";
        table.Add(name, agent, resource.State, on, since, failures);
        if (resource.Usage is { } usage)
        {
            var processes = $"{usage.Processes} {(usage.Processes == 1 ? "process" : "processes")}";
            table.AddLine(string.Create(CultureInfo.InvariantCulture,
                $"{indent}    on {usage.On}: {processes}, {usage.MemoryBytes / 1e6:0.0} MB of memory, {usage.ProcessorSeconds:0.0} s of CPU time, running for {FormatAge((long)usage.AgeSeconds)}"));
        }

        foreach (var member in resource.Members)
        {
            AddResource(table, member, indent + "  ");
        }
    }

    /// <summary>Formats a duration in a single unit, such as 22 min, 3 h or 2 d.</summary>
    public static string FormatAge(long? seconds) => seconds switch
    {
        null => "",
        < 60 => $"{seconds} s",
        < 3600 => $"{seconds / 60} min",
        < 172_800 => $"{seconds / 3600} h",
        _ => $"{seconds / 86_400} d",
    };

    private static string SymbolOf(ResourceReply resource) =>
        resource is { Down: true, State: not "starting" } ? "✘" : resource.Stale ? "?" : SymbolOf(resource.State);

    private static string SymbolOf(string state) => state switch
    {
        "online" or "started" or "promoted" or "unpromoted" => "✔",
        "drained" or "maintenance" or "stopped" => "‖",
        "starting" or "stopping" or "promoting" or "demoting" or "pending" or "partial" => "…",
        _ => "✘",
    };

    private static string Painted(string state) => state switch
    {
        "HEALTHY" => $"\e[1;32m{state}\e[0m",
        "DEGRADED" => $"\e[1;33m{state}\e[0m",
        _ => $"\e[1;31m{state}\e[0m",
    };

    // During a rolling upgrade, the daemon puts the version into the note only if that is otherwise empty.
    private static string VersionNote(StatusReply status, NodeReply node) =>
        node.Version is { Length: > 0 } own && !node.Note.Contains(own, StringComparison.Ordinal)
        && status.Nodes.Any(other => other.Version is { Length: > 0 } && other.Version != own) ? $"runs ha {own}" : "";
}
