using System.Globalization;
using System.Xml;
using System.Xml.Linq;
using Ha.InformationBase.Model;

namespace Ha.Api.CrmTools;

/// <summary>Implements --move, --ban and --clear of crm_resource, with the constraints that Pacemaker
/// creates.</summary>
internal static class ResourceMoves
{
    public static ToolOutcome Decide(
        string verb, ToolOptions options, ToolContext context, Resource resource, string? node)
    {
        var top = context.Cib.Configuration.Resources.First(one => ResourceTree.Of(one).Contains(resource));
        var (isPromoted, isPromotable) =
            (options.Has("promoted") || options.Has("master"), top is Clone { IsPromotable: true });
        if (isPromoted && !isPromotable)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, $"--promoted needs a promotable clone, and {resource.Id} is none.");
        }

        var id = isPromoted ? top.Id : resource.Id;
        if (verb == "clear")
        {
            return Clear(context, [id], node, options.Has("expired"));
        }

        if (!TryEnd(options["lifetime"], context.Now, out var end))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "--lifetime needs a duration in ISO 8601 form, such as PT30M or P1D.");
        }

        var active = ResourceTool.ActiveParts(context, resource).ToList();
        var current = active.Where(one => one.IsPromoted || !(isPromoted || active.Exists(other => other.IsPromoted)))
            .Select(one => one.Node).Distinct().ToList();
        XElement Ban(string from) => Constraint($"cli-ban-{id}-on-{from}", id, from, "-INFINITY", isPromoted, end);
        if (node is null)
        {
            return current is [var only] ? Put(context, [Ban(only)]) : new ToolOutcome.Fail(
                ExitCode.Usage, $"Resource '{id}' not moved: active in {current.Count} locations. Specify a node with --node.");
        }

        if (verb == "ban")
        {
            return Put(context, [Ban(node)]);
        }

        if (current is [var here] && here == node && !options.Has("force"))
        {
            return new ToolOutcome.Fail(ExitCode.Exists, $"{id} is already active on {node}.");
        }

        var bans = options.Has("force") && current.Count == 1 ? current.Where(one => one != node).Select(Ban) : [];
        return Put(
            context, [Constraint($"cli-prefer-{id}", id, node, "INFINITY", isPromoted, end), .. bans], $"cli-ban-{id}-on-{node}");
    }

    /// <summary>Removes the constraints of moves and bans.</summary>
    public static ToolOutcome Clear(ToolContext context, HashSet<string> resources, string? node, bool onlyExpired) =>
        CibUpdate.Of(context, cib =>
        {
            CibEdit.Section(cib, "constraints")!.Elements("rsc_location")
                .Where(one =>
                    one.Attribute("rsc")?.Value is { } id && resources.Contains(id) && NodeOf(one) is var named
                    && (CibEdit.IdOf(one) == $"cli-prefer-{id}" || CibEdit.IdOf(one) == $"cli-ban-{id}-on-{named}")
                    && (node is null || node == named) && (!onlyExpired || HasExpired(one, context.Now)))
                .Remove();
            return null;
        });

    private static string? NodeOf(XElement constraint) =>
        (constraint.Attribute("node")
            ?? constraint.Descendants("expression").Attributes("value").FirstOrDefault())?.Value;

    private static bool HasExpired(XElement constraint, long now) =>
        constraint.Descendants("date_expression").Attributes("end").Any(end =>
            DateTimeOffset.TryParse(end.Value, CultureInfo.InvariantCulture, out var at)
                && at.ToUnixTimeSeconds() <= now);

    private static ToolOutcome Put(ToolContext context, XElement[] constraints, string? removed = null) =>
        CibUpdate.Of(context, cib =>
        {
            var section = CibEdit.Section(cib, "constraints")!;
            section.Elements().IntersectBy(constraints.Select(CibEdit.IdOf).Append(removed), CibEdit.IdOf).Remove();
            section.Add(constraints);
            return null;
        });

    private static XElement Constraint(
        string id, string resource, string node, string score, bool isPromoted, string? end)
    {
        var role = new XAttribute("role", isPromoted ? "Promoted" : "Started");
        object[] content = end is null ? [role, new XAttribute("node", node), new XAttribute("score", score)] :
        [
            new XElement(
                "rule", new XAttribute("id", $"{id}-rule"), role, new XAttribute("score", score),
                new XElement(
                    "expression", new XAttribute("id", $"{id}-expr"), new XAttribute("attribute", "#uname"),
                    new XAttribute("operation", "eq"), new XAttribute("value", node), new XAttribute("type", "string")),
                new XElement(
                    "date_expression", new XAttribute("id", $"{id}-lifetime"), new XAttribute("operation", "lt"),
                    new XAttribute("end", end))),
        ];
        return new XElement("rsc_location", new XAttribute("id", id), new XAttribute("rsc", resource), content);
    }

    private static bool TryEnd(string? lifetime, long now, out string? end)
    {
        end = null;
        try
        {
            if (lifetime is not null)
            {
                // Pacemaker also accepts weeks, and hours or seconds without the T.
                var length = lifetime is [.. var weeks, 'W'] ? XmlConvert.ToTimeSpan(weeks + "D") * 7
                    : XmlConvert.ToTimeSpan(lifetime is ['P', .., 'H' or 'S'] && !lifetime.Contains('T')
                        ? "PT" + lifetime[1..] : lifetime);
                end = (DateTimeOffset.FromUnixTimeSeconds(now) + length).ToString("u", CultureInfo.InvariantCulture);
            }

            return true;
        }
        catch (Exception e) when (e is FormatException or OverflowException or ArgumentOutOfRangeException)
        {
            return false;
        }
    }
}
