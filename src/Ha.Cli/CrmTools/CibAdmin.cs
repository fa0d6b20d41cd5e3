using System.Xml.Linq;
using System.Xml.XPath;
using Ha.Api;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using static Ha.Cli.CrmTools.OptionValue;

namespace Ha.Cli.CrmTools;

/// <summary>Emulates cibadmin, which queries and edits the CIB as Pacemaker XML. An edit results in a new configuration
/// revision, just as <c>ha apply</c> does. The functions have no side effects. Based on cibadmin(8) and on how DRBD's
/// fence-peer handler and resource agents call it.</summary>
internal static class CibAdmin
{
    private const string Schema = "Call failed: Update does not conform to the configured schema";

    private const string UnknownElement = "HA4015";

    private static readonly string[] s_verbs =
        ["query", "create", "modify", "replace", "delete", "delete-all", "patch", "bump", "upgrade", "erase"];

    // The sections that cibadmin may not change in a live cluster.
    private static readonly string[] s_readOnlySections = ["nodes", "alerts", "acls"];

    private static readonly string[] s_asWhole =
        ["crm_config", "rsc_defaults", "op_defaults", "fencing-topology", "tags"];

    /// <summary>The options of cibadmin.</summary>
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("query", 'Q', None), new("create", 'C', None), new("modify", 'M', None), new("replace", 'R', None),
        new("delete", 'D', None), new("delete-all", 'd', None), new("patch", 'P', None), new("bump", 'B', None),
        new("upgrade", 'u', None), new("erase", 'E', None), new("allow-create", 'c', None),
        new("xml-text", 'X', Required), new("xml-file", 'x', Required), new("xml-pipe", 'p', None),
        new("xpath", 'A', Required), new("scope", 'o', Required), new("node-path", 'e', None), new("local", 'l', None),
        new("timeout", 't', Required), new("verbose", 'V', None), new("no-children", 'n', None), new("force", 'f', None),
        new("sync-call", 's', None),
    ];

    /// <summary>Runs cibadmin and returns its output or the change to make.</summary>
    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        var text = context.FileText ?? CibXmlWriter.Write(context.Cib, CibDialect.Pacemaker21);
        switch (options.LastOf(s_verbs))
        {
            case "query":
                return CibQuery.Run(options, text);
            case "bump" or "upgrade":
                return new ToolOutcome.Print("");
            case "erase":
                return new ToolOutcome.Fail(ExitCode.Refused, "--erase is not supported. Use 'ha apply' to replace the whole configuration.");
            case null:
                return new ToolOutcome.Fail(ExitCode.Unknown, "Specify an operation (-Q, -C, -M, -R, -D or -P).");
            case "delete-all" when !options.Has("force"):
                return new ToolOutcome.Fail(
                    ExitCode.Refused, "The supplied command is considered dangerous. It deletes every matching element. Add --force to proceed.");
        }

        if (!CibEdit.TryRead(text, out var before, out var parseError))
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"CIB_file: {parseError}");
        }

        var after = new XDocument(new XElement(before!)).Root!;
        return Edit(options, context, after) ?? Finish(context, before!, after);
    }

    // Applies the requested edit to the XML in place. Returns null on success.
    private static ToolOutcome.Fail? Edit(ToolOptions options, ToolContext context, XElement cib)
    {
        XElement? given = null;
        if ((options["xml-text"] ?? context.InputTexts?.FirstOrDefault()) is { } fragment)
        {
            if (!CibEdit.TryRead(fragment, out given, out var parseError))
            {
                return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"Couldn't parse the XML that was given: {parseError}");
            }
        }

        var verb = options.LastOf(s_verbs);
        if (options["xpath"] is { } path)
        {
            return ByPath(verb, path, given, cib);
        }

        if (given is null)
        {
            return new ToolOutcome.Fail(ExitCode.Incomplete, "Call failed: Invalid argument. Provide XML with -X, -x or -p.");
        }

        if (verb == "patch")
        {
            return CibPatch.Apply(cib, given);
        }

        if (CibEdit.Section(cib, options["scope"]) is not { } section)
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"{Schema}. The --scope value '{options["scope"]}' is not a section of the CIB, such as resources or constraints.");
        }

        switch (verb)
        {
            case "create":
                return CibEdit.Create(section, given);
            case "modify":
                return CibEdit.Modify(section, given, options.Has("allow-create"));
            case "replace":
                return CibEdit.Replace(section, given);
            default:
                CibEdit.Delete(section, given);
                return null;
        }
    }

    private static ToolOutcome.Fail? ByPath(string? verb, string path, XElement? given, XElement cib)
    {
        List<XElement> found;
        try
        {
            found = CibEdit.Find(cib, path, CibQuery.MaxSteps);
        }
        catch (XPathException e)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, $"Cannot evaluate the XPath expression: {e.Message}");
        }

        switch (verb)
        {
            case "delete" or "delete-all":
                foreach (var element in verb == "delete" ? found.Take(1) : found)
                {
                    element.Remove();
                }

                return null;
            case var _ when given is null:
                return new ToolOutcome.Fail(ExitCode.Incomplete, "Call failed: Invalid argument. Provide XML with -X, -x or -p.");
            case var _ when found.Count == 0:
                return new ToolOutcome.Fail(ExitCode.NoSuchObject, "Call failed: No such device or address. No element matches the XPath expression.");
            case "create":
                return CibEdit.Create(found[0], given);
            case "modify":
                CibEdit.Merge(found[0], given);
                return null;
            default:
                found[0].ReplaceWith(given);
                return null;
        }
    }

    private static ToolOutcome Finish(ToolContext context, XElement before, XElement after)
    {
        // Remove the empty sections that CibEdit.Section created during the lookup, so that they do not count as
        // changes.
        after.Element("configuration")?.Elements().Where(one => !one.HasElements
            && before.Element("configuration")?.Element(one.Name) is null).Remove();
        if (XNode.DeepEquals(before.Element("configuration"), after.Element("configuration")))
        {
            return new ToolOutcome.Print("");
        }

        if (context.FileText is null && ChangesRuntimeOverride(before, after))
        {
            return new ToolOutcome.Fail(
                ExitCode.Refused,
                "This edit changes an attribute set whose ID starts with 'live-'. Such sets hold values from commands like 'ha stop', and are read-only in cibadmin. "
                + "Change the values with 'crm_resource --meta' or crm_attribute.");
        }

        if (s_readOnlySections.FirstOrDefault(name => !IsSame(before, after, name)) is { } closed
            && context.FileText is null)
        {
            return new ToolOutcome.Fail(ExitCode.Refused, $"cibadmin cannot change the {closed} section. Use 'ha apply', or crm_attribute for node attributes.");
        }

        var (edited, readError) = Read(before, after);
        if (edited is null)
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"{Schema}: {readError}");
        }

        var (next, problem) = EditedConfiguration.Apply(
            context.Cib.Configuration, edited.Configuration, (section, id) => PlaceOf(before, after, section, id));
        if (next is not null && context.FileText is null)
        {
            problem = ClusterFileReader.ReadText(
                ClusterFileWriter.Write(next), agents: context.Agents().Validation).Diagnostics
                .FirstOrDefault(one => one.Severity == Severity.Error)?.Message ?? "";
        }

        return problem.Length > 0 ? new ToolOutcome.Fail(ExitCode.BadConfiguration, $"{Schema}: {problem}")
            : context.FileText is null
            ? new ToolOutcome.Change(new CibChange.SetConfiguration(
                next!, context.Cib.SourceText, context.Cib.Revision, EditedConfiguration.Source))
            : new ToolOutcome.Rewrite(BumpVersion(after).ToString() + "\n");
    }

    // Parses the edited XML. An unknown element is an error if the edit added it, but is tolerated if it was there
    // before.
    private static (Cib? Cib, string Mistake) Read(XElement before, XElement after)
    {
        var (old, now) = (new DiagnosticList(), new DiagnosticList());
        var edited = CibXmlReader.Read(after.ToString(), EditedConfiguration.Source, now);
        var unknown = now.Items.Where(one => one.Code == UnknownElement).Select(one => one.Message).ToList();
        if (unknown.Count > 0)
        {
            _ = CibXmlReader.Read(before.ToString(), EditedConfiguration.Source, old);
            unknown.RemoveAll(message => old.Items.Any(one => one.Message == message));
        }

        var error = now.Items.FirstOrDefault(one => one.Severity == Severity.Error)?.Message
            ?? unknown.FirstOrDefault()?.Replace(" and is ignored", ". Nothing was changed.", StringComparison.Ordinal) ?? "";
        return (error.Length > 0 ? null : edited, error);
    }

    // Increments the epoch attribute and resets num_updates, as Pacemaker does when it changes a CIB file.
    private static XElement BumpVersion(XElement cib)
    {
        cib.SetAttributeValue("epoch", (long.TryParse(cib.Attribute("epoch")?.Value, out var epoch) ? epoch : 0) + 1);
        cib.SetAttributeValue("num_updates", "0");
        return cib;
    }

    private static int? PlaceOf(XElement before, XElement after, string section, string id)
    {
        if (s_asWhole.Contains(section))
        {
            return IsSame(before, after, section) ? 0 : null;
        }

        var old = before.Element("configuration")?.Element(section)?.Elements().ToList() ?? [];
        var place = old.FindIndex(one => one.Attribute("id")?.Value == id);
        var now = after.Element("configuration")?.Element(section)?.Elements()
            .FirstOrDefault(one => one.Attribute("id")?.Value == id);
        return place >= 0 && now is not null && XNode.DeepEquals(old[place], now) ? place : null;
    }

    private static bool IsSame(XElement before, XElement after, string section) => XNode.DeepEquals(
        before.Element("configuration")?.Element(section), after.Element("configuration")?.Element(section));

    // True if the edit changes a runtime override: an attribute set whose ID starts with "live-", written by a command
    // such as crm_resource --meta. A configuration change keeps the existing overrides, so such an edit would be lost.
    private static bool ChangesRuntimeOverride(XElement before, XElement after)
    {
        var (old, now) = (RuntimeOverridesOf(before), RuntimeOverridesOf(after));
        var owners = after.Descendants().Select(one => one.Attribute("id")?.Value).ToHashSet(StringComparer.Ordinal);
        return now.Any(one => !old.Any(other => XNode.DeepEquals(one, other)))
            || old.Any(one => owners.Contains(one.Parent?.Attribute("id")?.Value)
                && !now.Any(other => XNode.DeepEquals(one, other)));
    }

    private static List<XElement> RuntimeOverridesOf(XElement cib) => [.. (cib.Element("configuration")?.Descendants() ?? [])
        .Where(one => one.Name.LocalName is "meta_attributes" or "cluster_property_set"
            && one.Attribute("id")?.Value.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal) == true)];
}
