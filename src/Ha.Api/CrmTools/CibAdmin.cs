using System.Xml.Linq;
using System.Xml.XPath;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Layout;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates cibadmin, which queries and edits the CIB as Pacemaker XML. An edit results in a new configuration
/// revision, just as <c>ha apply</c> does. The functions have no side effects. Based on cibadmin(8) and on how DRBD's
/// fence-peer handler and resource agents call it.</summary>
internal static class CibAdmin
{
    private static readonly string[] s_verbs =
        ["query", "create", "modify", "replace", "delete", "delete-all", "patch", "bump", "upgrade", "erase"];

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
        switch (options.LastOf(s_verbs))
        {
            case "query":
                return CibQuery.Run(options, CibUpdate.TextOf(context));
            case "upgrade":
                return new ToolOutcome.Print("Upgrade unnecessary: Schema is already the latest available");
            case "bump":
                return new ToolOutcome.Fail(ExitCode.Unknown, "--bump is not supported. The epoch is the revision, which rises only when the configuration changes.");
            case "patch" when options.Has("xpath"):
                return new ToolOutcome.Fail(ExitCode.Usage, "--patch cannot be combined with --xpath.");
            case "erase":
                return new ToolOutcome.Fail(ExitCode.Refused, "--erase is not supported. Use 'ha apply' to replace the whole configuration.");
            case null:
                return new ToolOutcome.Fail(ExitCode.Unknown, "Specify an operation (-Q, -C, -M, -R, -D or -P).");
            case "delete-all" when !options.Has("force"):
                return new ToolOutcome.Fail(
                    ExitCode.Refused, "The supplied command is considered dangerous. It deletes every matching element. Add --force to proceed.");
        }

        var outcome = CibUpdate.Of(context, cib => EditBelowRoot(options, context, cib), usesLayout: true);

        // Pacemaker's epoch shows that a CIB was saved before a failover or a pause. Ours does not count such changes.
        var changesState = outcome is ToolOutcome.Change change
            && change.All.Any(one => one is not CibChange.SetConfiguration && !CibLayout.IsStore(one));
        return changesState && IsWholeCib(options, context)
            ? new ToolOutcome.Fail(
                ExitCode.RevisionMoved,
                "Call failed: Update was older than existing configuration. It would change state, such as a promotion score or standby. "
                + "Query the CIB again and repeat the edit. To change state on purpose, send a patch, as 'pcs cluster cib-push' does with diff-against.")
            : outcome is ToolOutcome.Change edit && options.LastOf(s_verbs) is "delete" or "delete-all" or "patch"
            ? edit with { Consents = edit.Consents with { NamesRemovals = true } }
            : outcome;
    }

    private static bool IsWholeCib(ToolOptions options, ToolContext context) =>
        options.LastOf(s_verbs) == "replace" && !options.Has("scope")
        && CibEdit.TryRead(options["xml-text"] ?? context.InputTexts?.FirstOrDefault() ?? "", out var given, out _)
        && given!.Name == "cib";

    // A replacement or a patch brings the version of its file along, but a modification sets one on purpose.
    private static ToolOutcome.Fail? EditBelowRoot(ToolOptions options, ToolContext context, XElement cib)
    {
        var before = string.Join(' ', cib.Attributes());
        if (Edit(options, context, cib) is { } failure)
        {
            return failure;
        }

        return options.LastOf(s_verbs) == "modify" && string.Join(' ', cib.Attributes()) != before
            ? new ToolOutcome.Fail(ExitCode.Refused, "The attributes of <cib>, such as admin_epoch, cannot be set, because HaCluster maintains them. Nothing was changed.")
            : null;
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
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"{CibUpdate.SchemaError}. The --scope value '{options["scope"]}' is not a section of the CIB, such as resources or constraints.");
        }

        switch (verb)
        {
            case "create":
                return CibEdit.Create(section, given);
            case "modify":
                return CibEdit.Modify(section, given, options.Has("allow-create"));
            case "replace":
                return Replace(cib, section, given, isLive: context.FileText is null);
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

    // The scope selects the same section from a whole CIB, which is what pcs sends. The status is never replaced.
    private static ToolOutcome.Fail? Replace(XElement cib, XElement section, XElement given, bool isLive)
    {
        if (given.Name != "cib")
        {
            return CibEdit.Replace(section, given);
        }

        if (section == cib && CibEdit.VersionOf(given).CompareTo(CibEdit.VersionOf(cib)) < 0)
        {
            return new ToolOutcome.Fail(
                ExitCode.RevisionMoved, "Call failed: Update was older than existing configuration. Query the CIB again and repeat the edit.");
        }

        return CibEdit.Section(given, section == cib && isLive ? "configuration" : section.Name.LocalName) is { } part
            ? CibEdit.Replace(section, part) : CibEdit.NotFound();
    }
}
