using System.Globalization;
using System.Xml.Linq;
using System.Xml.XPath;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Creates and applies XML patches, as crm_diff writes them and cibadmin --patch reads them. DRBD's fence-peer
/// handler edits a copy of the CIB and submits the patch, which applies only if the CIB has not changed in the
/// meantime. The format is Pacemaker 2.1's "diff", format 2.</summary>
internal static class CibPatch
{
    private static readonly string[] s_version = ["admin_epoch", "epoch", "num_updates"];

    /// <summary>The options of crm_diff.</summary>
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("original", 'o', Required), new("new", 'n', Required), new("original-string", 'O', Required),
        new("new-string", 'N', Required), new("patch", 'p', Required), new("cib", 'c', None),
        new("no-version", 'u', None), new("verbose", 'V', None),
    ];

    /// <summary>Implements crm_diff: prints the patch between two files, or the result of applying a patch to a
    /// file.</summary>
    public static ToolOutcome Diff(ToolOptions options, ToolContext context)
    {
        if (context.InputTexts is not { Count: 2 } given)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "Specify --original together with either --new or --patch.");
        }

        if (!CibEdit.TryRead(given[0], out var before, out var parseError)
            || !CibEdit.TryRead(given[1], out var after, out parseError))
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"The input is not valid XML: {parseError}");
        }

        if (options.Has("patch"))
        {
            var root = new XDocument(before).Root!;
            return Apply(root, after!) is { } refusal ? refusal : new ToolOutcome.Print(root.ToString());
        }

        foreach (var name in options.Has("no-version") ? s_version : [])
        {
            after!.SetAttributeValue(name, before!.Attribute(name)?.Value);
        }

        var patch = Between(before!, after!);
        patch?.Elements("version").Where(_ => options.Has("no-version")).Remove();
        return patch is not null
            ? new ToolOutcome.Print(patch.ToString()) { Code = ExitCode.Failed }
            : new ToolOutcome.Print("");
    }

    /// <summary>Returns the patch that turns one document into the other; null if they are equal.</summary>
    public static XElement? Between(XElement before, XElement after)
    {
        var changes = new List<XElement>();
        Compare(before, after, $"/{before.Name}", changes);
        return changes.Count == 0 ? null : new XElement(
            "diff", new XAttribute("format", "2"),
            new XElement("version", VersionOf("source", before), VersionOf("target", after)), changes);
    }

    /// <summary>Applies a patch in place.</summary>
    /// <returns>Null on success; otherwise the error, typically that the CIB version differs from the patch's source
    /// version.</returns>
    public static ToolOutcome.Fail? Apply(XElement cib, XElement patch)
    {
        if (patch.Name != "diff" || patch.Attribute("format")?.Value != "2")
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, "Call failed: The input is not a patch in crm_diff format.");
        }

        if (patch.Element("version")?.Element("source") is { } source && s_version.Any(name =>
            source.Attribute(name) is { } number && number.Value != (cib.Attribute(name)?.Value ?? "0")))
        {
            return new ToolOutcome.Fail(
                ExitCode.RevisionMoved, "Call failed: Update was older than existing configuration. Query the CIB again and create a new patch.");
        }

        // A position refers to the result. Moved elements therefore go to the end first, and are then inserted in the
        // order of their positions, together with the new ones.
        foreach (var move in patch.Elements("change").Where(change => change.Attribute("operation")?.Value == "move"))
        {
            _ = Change(cib, new XElement("change", move.Attribute("operation"), move.Attribute("path")));
        }

        foreach (var change in patch.Elements("change").OrderBy(PositionOf))
        {
            if (!Change(cib, change))
            {
                return new ToolOutcome.Fail(
                    ExitCode.BadConfiguration,
                    $"Call failed: Application of an update diff failed. The element {change.Attribute("path")?.Value} does not exist, or the patch's change to it is invalid.");
            }
        }

        return null;
    }

    private static XElement VersionOf(string name, XElement cib) => new(
        name, s_version.Select(part => new XAttribute(part, cib.Attribute(part)?.Value ?? "0")));

    private static void Compare(XElement before, XElement after, string path, List<XElement> changes)
    {
        changes.AddRange(before.Elements().Where(child => CibEdit.FindMatch(after.Elements(), child) is null)
            .Select(child => new XElement(
                "change", new XAttribute("operation", "delete"), new XAttribute("path", path + CibEdit.StepTo(child)))));
        if (AttributesOf(before, after) is { Count: > 0 } attributes)
        {
            changes.Add(new XElement(
                "change", new XAttribute("operation", "modify"), new XAttribute("path", path),
                new XElement("change-list", attributes),
                new XElement("change-result", new XElement(after.Name, after.Attributes()))));
        }

        var (oldSteps, newSteps) = (before.Elements().Select(CibEdit.StepTo), after.Elements().Select(CibEdit.StepTo));
        var isReordered = !oldSteps.Intersect(newSteps).SequenceEqual(newSteps.Intersect(oldSteps));
        foreach (var (position, child) in after.Elements().Index())
        {
            if (CibEdit.FindMatch(before.Elements(), child) is { } old)
            {
                if (isReordered)
                {
                    changes.Add(new XElement(
                        "change", new XAttribute("operation", "move"),
                        new XAttribute("path", path + CibEdit.StepTo(child)), new XAttribute("position", position)));
                }

                Compare(old, child, path + CibEdit.StepTo(child), changes);
            }
            else
            {
                changes.Add(new XElement(
                    "change", new XAttribute("operation", "create"), new XAttribute("path", path),
                    new XAttribute("position", position), child));
            }
        }
    }

    private static List<XElement> AttributesOf(XElement before, XElement after) =>
    [
        .. before.Attributes().Where(one => after.Attribute(one.Name) is null).Select(one => new XElement(
            "change-attr", new XAttribute("name", one.Name.LocalName), new XAttribute("operation", "unset"))),
        .. after.Attributes().Where(one => before.Attribute(one.Name)?.Value != one.Value).Select(one => new XElement(
            "change-attr", new XAttribute("name", one.Name.LocalName), new XAttribute("operation", "set"),
            new XAttribute("value", one.Value))),
    ];

    private static bool Change(XElement cib, XElement change)
    {
        if (change.Attribute("path")?.Value is not { Length: > 0 } path || FindFirst(cib, path) is not { } target)
        {
            return false;
        }

        switch (change.Attribute("operation")?.Value)
        {
            case "delete" when target.Parent is not null:
                target.Remove();
                return true;
            case "create" when change.Elements().FirstOrDefault() is { } made:
                Insert(target, made, change);
                return true;
            case "create" when change.Nodes().OfType<XComment>().Any():
                return true;
            case "move" when target.Parent is { } parent:
                target.Remove();
                Insert(parent, target, change);
                return true;
            case "modify":
                foreach (var attribute in change.Elements("change-list").Elements("change-attr"))
                {
                    if (attribute.Attribute("name")?.Value is { Length: > 0 } name)
                    {
                        target.SetAttributeValue(
                            name, attribute.Attribute("operation")?.Value == "unset"
                                ? null : attribute.Attribute("value")?.Value ?? "");
                    }
                }

                // Pacemaker's crm_diff counts the order of the attributes, which only the result shows.
                var order = change.Elements("change-result").Elements().Attributes().Select(one => one.Name).ToList();
                target.ReplaceAttributes(target.Attributes().OrderBy(one => order.IndexOf(one.Name)));
                return true;
            default:
                return false;
        }
    }

    private static int PositionOf(XElement change) => change.Attribute("operation")?.Value is "create" or "move"
        && int.TryParse(change.Attribute("position")?.Value, CultureInfo.InvariantCulture, out var at) ? at : -1;

    private static void Insert(XElement parent, XElement child, XElement change)
    {
        if (parent.Elements().ElementAtOrDefault(PositionOf(change)) is { } next)
        {
            next.AddBeforeSelf(child);
        }
        else
        {
            parent.Add(child);
        }
    }

    private static XElement? FindFirst(XElement cib, string path)
    {
        try
        {
            return CibEdit.Find(cib, path, CibQuery.MaxSteps).FirstOrDefault();
        }
        catch (XPathException)
        {
            return null;
        }
    }
}
