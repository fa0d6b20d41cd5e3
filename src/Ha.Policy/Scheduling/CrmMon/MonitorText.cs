using System.Xml.Linq;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.CrmMon;

/// <summary>Writes the text of <c>crm_mon --one-shot</c> in the format of Pacemaker 2.1, which monitoring scripts
/// parse. Most lines are derived from the XML, so that both forms agree.</summary>
internal static class MonitorText
{
    public static string Of(MonitorStatus status, IReadOnlySet<string> sections, bool showsInactive, bool isByNode)
    {
        var (run, xml) = (status.Run, new XElement("status", MonitorXml.Of(status)));
        IEnumerable<string> Lines(string list, Func<XElement, string> line) =>
            xml.Elements(list).Elements().Select(one => $"  * {line(one)}");
        IEnumerable<string> Fencing(string state, string word) => xml.Elements("fence_history").Elements()
            .Where(one => one.At("status") == state).Select(one =>
                $"  * {one.At("action")} of {one.At("target")} {word}: client={one.At("client")}, origin={one.At("origin")}, completed='{one.At("completed")}'");

        (string Section, string Title, IEnumerable<string> Lines)[] blocks =
        [
            ("", "Cluster Summary:", Summary(xml.Element("summary")!).Where(one => sections.Contains(one.Section))
                .Select(one => $"  * {one.Line}")),
            ("maint-mode", "              *** Resource management is DISABLED ***",
                run.Options.IsInMaintenance ? ["  The cluster will not attempt to start, stop or recover services"] : []),
            ("nodes", "Node List:", isByNode ? ByNode(run) : Outdented(text => CrmStatusText.WriteNodes(run, text))),
            ("resources", !showsInactive ? "Active Resources:" : isByNode ? "Inactive Resources:" : "Full List of Resources:",
                isByNode && !showsInactive ? [] : Resources(run, showsInactive, isByNode)),
            ("attributes", "Node Attributes:",
                PerNode(xml, "node_attributes", one => [$"    * {one.At("name"),-32}\t: {one.At("value"),-10}"])),
            ("operations", "Operations:",
                PerNode(xml, "node_history", one => [History(one), .. one.Elements().Select(Operation)])),
            ("failcounts", "Migration Summary:", sections.Contains("operations") ? []
                : PerNode(xml, "node_history", one => one.At("fail-count").Length > 0 ? [History(one)] : [])),
            ("failures", "Failed Resource Actions:", Lines("failures", Failure)),
            ("fencing-failed", "Failed Fencing Actions:", UnresolvedFencing(xml).Select(one =>
                $"  * {one.At("action")} of {one.At("target")} failed: client={one.At("client")}, origin={one.At("origin")}, last-failed='{one.At("completed")}'")),
            ("fencing-pending", "Pending Fencing Actions:", Fencing("pending", "pending")),
            ("fencing-succeeded", "Fencing History:", Fencing("success", "successful")),
            ("tickets", "Tickets:", Lines("tickets", one =>
                $"{one.At("id")}:\t{one.At("status")}{(one.At("standby") == "true" ? " [standby]" : "")}")),
            ("bans", "Negative Location Constraints:", Lines("bans", one =>
                $"{one.At("id")}\tprevents {one.At("resource")} from running {(one.At("promoted-only") == "true" ? "as Promoted " : "")}on {one.At("node")}")),
        ];
        return string.Join("\n\n", blocks.Where(block => block.Section.Length == 0 || sections.Contains(block.Section))
            .Select(block => block.Lines.Prepend(block.Title).ToList())
            .Where(lines => lines.Count > 1).Select(lines => string.Join('\n', lines)));
    }

    private static string At(this XElement? element, string name) => element?.Attribute(name)?.Value ?? "";

    // The history cannot be cleaned up, so a failure counts only while it is the latest event of a node that is away.
    private static IEnumerable<XElement> UnresolvedFencing(XElement xml) => xml.Elements("fence_history").Elements()
        .Where(one => one.At("status") != "pending").DistinctBy(one => one.At("target"))
        .Where(one => one.At("status") == "failed" && xml.Elements("nodes").Elements()
            .Any(node => node.At("name") == one.At("target") && node.At("unclean") == "true"));

    private static (string Section, string Line)[] Summary(XElement summary)
    {
        var (dc, change) = (summary.Element("current_dc"), summary.Element("last_change"));
        var (nodes, resources) = (summary.Element("nodes_configured").At("number"), summary.Element("resources_configured"));
        var flags = string.Join(", ", new[]
        {
            $"{resources.At("disabled")} DISABLED", $"{resources.At("blocked")} BLOCKED from further action due to failure",
        }.Where(flag => flag[0] != '0'));
        return
        [
            ("stack", "Stack: corosync"),
            ("dc", dc.At("present") != "true" ? "Current DC: NONE"
                : $"Current DC: {dc.At("name")} (version {dc.At("version")}) - partition {(dc.At("with_quorum") == "true" ? "with" : "WITHOUT")} quorum"),
            ("times", $"Last updated: {summary.Element("last_update").At("time")}"),
            ("times", $"Last change:  {change.At("time")}"
                + (change.At("user").Length > 0 ? $" by {change.At("user")} via ha on {change.At("origin")}" : "")),
            ("counts", $"{nodes} node{(nodes == "1" ? "" : "s")} configured"),
            ("counts", $"{resources.At("number")} resource instance{(resources.At("number") == "1" ? "" : "s")} configured"
                + (flags.Length > 0 ? $" ({flags})" : "")),
            ("options", $"STONITH of failed nodes {(summary.Element("cluster_options").At("stonith-enabled") == "true" ? "enabled" : "disabled")}"),
        ];
    }

    private static IEnumerable<string> Resources(PolicyRun run, bool showsInactive, bool isByNode) => run.Resources
        .Where(one => StatusFacts.IsShown(one)
            && (isByNode ? !StatusFacts.IsActive(one, all: true)
                : showsInactive || StatusFacts.IsActive(one, all: false)))
        .SelectMany(one => Outdented(text => CrmStatusText.WriteResource(run, text, one, 2)))
        .Where(line => showsInactive
            || !(line.Contains(":\t Stopped", StringComparison.Ordinal)
                || line.Contains("* Stopped", StringComparison.Ordinal)))
        .DefaultIfEmpty(isByNode ? "  * No inactive resources" : showsInactive ? "  * No resources" : "  * No active resources");

    private static IEnumerable<string> ByNode(PolicyRun run) => run.Nodes.SelectMany(node => (string[])
    [
        $"  * Node {node.Name}: {StatusFacts.NodeStateText(run, node) ?? (node.IsOnline ? "online" : "OFFLINE")}:",
        "    * Resources:",
        .. node.Running.Select(one => $"      * {StatusFacts.FormatLine(run, one, StatusFacts.PrintedId(one), null)}"),
    ]);

    // crm_simulate prints the same lists one level deeper.
    private static IEnumerable<string> Outdented(Action<TextWriter> write)
    {
        using var text = new StringWriter { NewLine = "\n" };
        write(text);
        return text.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[2..]);
    }

    private static IEnumerable<string> PerNode(XElement xml, string list, Func<XElement, string[]> linesOf) =>
        from node in xml.Elements(list).Elements()
        let lines = node.Elements().SelectMany(linesOf).ToList()
        where lines.Count > 0
        from line in lines.Prepend($"  * Node: {node.At("name")}:")
        select line;

    private static string History(XElement one) => $"    * {one.At("id")}: migration-threshold={one.At("migration-threshold")}"
        + (one.At("fail-count").Length > 0 ? $" fail-count={one.At("fail-count")} last-failure='{one.At("last-failure")}'" : "") + ":";

    private static string Operation(XElement one) => $"      * ({one.At("call")}) {one.At("task")}: "
        + string.Join(' ', one.Attributes().SkipWhile(pair => pair.Name != "rc_text").Skip(1))
        + $" rc={one.At("rc")} ({one.At("rc_text")})";

    private static string Failure(XElement one) =>
        $"{one.At("op_key")} on {one.At("node")} '{one.At("exitstatus")}' ({one.At("exitcode")}): call={one.At("call")}, status='{one.At("status")}', "
        + $"exitreason='{one.At("exitreason").ReplaceLineEndings(" ")}', last-rc-change='{one.At("last-rc-change")}', queued={one.At("queued")}ms, exec={one.At("exec")}ms";
}
