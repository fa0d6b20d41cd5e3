using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using Ha.InformationBase.Xml.Layout;

namespace Ha.Api.CrmTools;

/// <summary>Shows the cluster as Pacemaker's XML, and turns an edit of that XML into changes of the cluster.</summary>
internal static class CibUpdate
{
    public const string SchemaError = "Call failed: Update does not conform to the configured schema";

    // The warnings about an element that the reader ignores.
    private static readonly string[] s_ignored = ["HA4011", "HA4015", "HA4068"];

    private static readonly string[] s_asWhole =
        ["crm_config", "rsc_defaults", "op_defaults", "fencing-topology", "tags"];

    /// <summary>Returns the XML that <c>cibadmin --query</c> prints.</summary>
    public static string TextOf(ToolContext context) => InLayout(GeneratedText(context), context);

    /// <summary>Returns the outcome of an edit, which changes the root element in place or returns an error.</summary>
    /// <param name="context">The cluster.</param>
    /// <param name="edit">The edit.</param>
    /// <param name="usesLayout">True if the caller names IDs. The edit then gets the XML of a query, and its result
    /// becomes the <see cref="CibLayout"/>. Otherwise it gets the generated XML, which has all settings.</param>
    public static ToolOutcome Of(ToolContext context, Func<XElement, ToolOutcome.Fail?> edit, bool usesLayout = false)
    {
        var text = GeneratedText(context);
        if (!CibEdit.TryRead(text, out var generated, out var parseError))
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"CIB_file: {parseError}");
        }

        usesLayout &= HasLayout(context);
        var before = usesLayout ? XElement.Parse(InLayout(text, context)) : generated!;
        var after = new XDocument(new XElement(before)).Root!;
        if (edit(after) is { } failure)
        {
            return failure;
        }

        CibEdit.RemoveUnusedSections(after);
        if (before.Elements().SequenceEqual(after.Elements(), XNode.EqualityComparer))
        {
            return new ToolOutcome.Print("");
        }

        var outcome = Finish(context, before, after, Places(generated!, before, after));
        return usesLayout ? WithLayout(outcome, context.Cib, after) : outcome;
    }

    /// <summary>Sets a name in an element's attribute sets of one kind, or deletes it if the value is null.</summary>
    public static ToolOutcome SetValue(
        ToolContext context, Func<XElement, XElement> ownerIn, string kind, string name, string? value,
        PairIds ids = default)
    {
        return Of(context, Edit, usesLayout: value is not null && ids != default);

        ToolOutcome.Fail? Edit(XElement cib)
        {
            CibEdit.SetPair(ownerIn(cib), kind, name, value, ids);
            return null;
        }
    }

    private static string GeneratedText(ToolContext context) => context.FileText
        ?? CibView.Generated(context.Cib, context.IsFromDrbd ? CibDialect.DrbdHandler : CibDialect.Pacemaker21);

    // DRBD's handler compares its constraint as text, and I/O is frozen until its change is committed.
    private static bool HasLayout(ToolContext context) => context is { FileText: null, IsFromDrbd: false };

    private static string InLayout(string generated, ToolContext context) =>
        HasLayout(context) ? CibLayout.Show(generated, context.Cib.Configuration) : generated;

    // The layout comes last, because a revision that meets a concurrent one is computed again from the old IDs. A mere
    // change of state stores none, because an operator may set standby but not a record.
    private static ToolOutcome WithLayout(ToolOutcome outcome, Cib cib, XElement written)
    {
        List<CibChange> changes = [.. (outcome as ToolOutcome.Change)?.All ?? []];
        var isOnlyState = changes.Count > 0 && !changes.OfType<CibChange.SetConfiguration>().Any();
        if (outcome is ToolOutcome.Fail || isOnlyState)
        {
            return outcome;
        }

        return CibView.StoreLayout(cib, changes, written) is { } layout
            ? ToolOutcome.Of([.. changes, layout]) : outcome;
    }

    private static ToolOutcome Finish(
        ToolContext context, XElement before, XElement after, Func<string, string, int?> placeOf)
    {
        var (shown, edited, readError) = Read(before, after);
        if (shown is null || edited is null)
        {
            return Invalid(readError);
        }

        var present = context.Cib.Configuration;
        var (unedited, _) = EditedOverrides.Separate(present, shown.Configuration, shown.Configuration);
        var (configured, overrides) = EditedOverrides.Separate(present, shown.Configuration, edited.Configuration);
        var (next, problem) = EditedConfiguration.Apply(present, unedited, configured, placeOf);
        if (next is null || context.FileText is not null)
        {
            return next is null ? Invalid(problem) : new ToolOutcome.Rewrite(BumpVersion(after).ToString() + "\n");
        }

        if ((WhyAclsAreReadOnly(before, after) ?? WhyReadOnly(shown, edited, after)) is { } reason)
        {
            return new ToolOutcome.Fail(ExitCode.Refused, reason);
        }

        List<CibChange> changes =
            [.. overrides, .. after.Element("status") is null ? [] : TransientChanges(shown, edited)];
        changes.AddRange(MemberChanges(context.Cib, shown, edited));
        return ConfigurationDiff.Of(present, next).IsEmpty
            ? ToolOutcome.Of(changes) : WithRevision(context, next, changes);
    }

    private static ToolOutcome WithRevision(ToolContext context, Configuration next, List<CibChange> overrides)
    {
        var agents = context.Agents().Validation with { Committed = context.Cib.Configuration };
        var file = ClusterFileReader.ReadText(ClusterFileWriter.Write(next), agents: agents);
        if (file.Diagnostics.FirstOrDefault(one => one.Severity == Severity.Error) is { } error)
        {
            return Invalid(error.Message);
        }

        // Without a source text, 'ha config show' writes the file from the configuration.
        var cib = context.Cib;
        var isFileCurrent = ConfigurationDiff.Of(
            EditedConfiguration.WithoutState(cib.Configuration), EditedConfiguration.WithoutState(next)).IsEmpty;
        var revision = new CibChange.SetConfiguration(
            next, isFileCurrent ? cib.SourceText : "", cib.Revision, EditedConfiguration.Source);

        // The gate would see an override only after the revision is committed.
        if (overrides.Select(one => MaskedValues.Refusal(cib.Configuration, one)).OfType<string>().FirstOrDefault()
            is { } refusal)
        {
            return new ToolOutcome.Fail(ExitCode.Refused, refusal);
        }

        // Maintenance mode and standby begin before the new configuration takes effect, and end after it.
        var first = overrides.Where(change => BooleanText.IsTrue(change switch
        {
            CibChange.SetProperty set => set.Value,
            CibChange.SetAttribute set => set.Value,
            _ => (change as CibChange.SetMeta)?.Value,
        })).ToList();
        return ToolOutcome.Of([.. first, revision, .. overrides.Except(first)]);
    }

    private static ToolOutcome.Fail Invalid(string problem) => new(ExitCode.BadConfiguration, $"{SchemaError}: {problem}");

    // A cluster that was taken over still shows the ACLs that became its access options.
    private static string? WhyAclsAreReadOnly(XElement before, XElement after) =>
        AreSame(Section(before, "acls") ?? new XElement("acls"), Section(after, "acls") ?? new XElement("acls")) ? null
            : "ACLs cannot be changed. Use the cluster options access-admins, access-operators and access-viewers.";

    private static string? WhyReadOnly(Cib shown, Cib edited, XElement after)
    {
        static IEnumerable<string> Nodes(Cib cib) =>
            cib.Configuration.Nodes.Select(node => $"{node.Name} {node.Id}").Order(StringComparer.Ordinal);
        static ValueList<NodeState> States(Cib cib) =>
            [.. cib.Status.Nodes.Select(node => node with { Attributes = [] })];

        if (!Nodes(shown).SequenceEqual(Nodes(edited)))
        {
            return "cibadmin cannot add, remove or rename a node. Use 'ha node add' and 'ha node remove', or 'ha apply' with corosync.";
        }

        return after.Element("status") is null
            || (States(shown) == States(edited) && shown.Status.Tickets == edited.Status.Tickets)
            ? null : "In the status section, cibadmin can change only node attributes. Use 'crm_resource --refresh' or crm_ticket.";
    }

    // The override that 'ha start' has left on a member must not keep it running when its group is disabled.
    private static IEnumerable<CibChange> MemberChanges(Cib cib, Cib shown, Cib edited)
    {
        const string Role = "target-role";
        static Dictionary<string, ValueList<AttributeSet>> MetaOf(Cib of) => NameLookup.AllResources(of.Configuration)
            .ToDictionary(one => one.Id, one => one.Meta, StringComparer.Ordinal);

        var (stored, before, after) = (MetaOf(cib), MetaOf(shown), MetaOf(edited));
        bool IsKept(string id) => after.TryGetValue(id, out var meta)
            && meta.EffectiveValue(Role) == before.GetValueOrDefault(id).EffectiveValue(Role);
        return after.Where(one => !IsKept(one.Key))
            .Select(one =>
                new CibChange.SetMeta(one.Key, Role, one.Value.EffectiveValue(Role), EditedConfiguration.Source))
            .SelectMany(change => MemberRoles.Before(cib, change)).Cast<CibChange.SetMeta>()
            .Where(set => IsKept(set.ResourceId) && !AttributeTools.IsConfigured(stored[set.ResourceId], Role));
    }

    private static IEnumerable<CibChange> TransientChanges(Cib shown, Cib edited) =>
        from node in shown.Status.Nodes.Zip(edited.Status.Nodes)
        let before = node.First.Attributes.EffectiveValues()
        let after = node.Second.Attributes.EffectiveValues()
        from name in before.Keys.Union(after.Keys)
        where before.GetValueOrDefault(name) != after.GetValueOrDefault(name)
        select new CibChange.SetAttribute(
            node.First.Name, name, after.GetValueOrDefault(name), IsPermanent: false, CibChange.AgentReason);

    // An unknown element is an error if the edit added it, but is tolerated if it was there before.
    private static (Cib? Shown, Cib? Edited, string Error) Read(XElement before, XElement after)
    {
        var values = after.DescendantsAndSelf().Attributes().Select(one => one.Value);
        if (values.Any(value => CibXmlWriter.Printable(value) != value))
        {
            return (null, null, "a value contains a control character");
        }

        var (old, now) = (new DiagnosticList(), new DiagnosticList());
        var shown = CibXmlReader.Read(before.ToString(), EditedConfiguration.Source, old);
        var edited = CibXmlReader.Read(after.ToString(), EditedConfiguration.Source, now);
        var unknown = now.Items.Where(one => s_ignored.Contains(one.Code)).Select(one => one.Message)
            .Except(old.Items.Select(one => one.Message));
        var error = now.Items.FirstOrDefault(one => one.Severity == Severity.Error)?.Message
            ?? unknown.FirstOrDefault()?.Replace(" and is ignored", ". Nothing was changed.", StringComparison.Ordinal)
                .Replace(", so this reference is ignored", ". Nothing was changed.", StringComparison.Ordinal) ?? "";
        return (shown, error.Length > 0 ? null : edited, error);
    }

    // Increments the epoch attribute and resets num_updates, as Pacemaker does when it changes a CIB file.
    private static XElement BumpVersion(XElement cib)
    {
        cib.SetAttributeValue("epoch", CibEdit.VersionOf(cib).Epoch + 1);
        cib.SetAttributeValue("num_updates", "0");
        return cib;
    }

    // Returns the function that gives an unchanged element's index in the generated XML.
    private static Func<string, string, int?> Places(XElement generated, XElement before, XElement after)
    {
        static ILookup<(string, string?), (int Index, XElement Item)> Children(XElement cib) =>
            cib.Elements("configuration").Elements().SelectMany(section => section.Elements().Index())
                .ToLookup(one => (one.Item.Parent!.Name.LocalName, CibEdit.IdOf(one.Item)));

        var (stored, old, now) = (Children(generated), Children(before), Children(after));
        return (section, id) => s_asWhole.Contains(section)
            ? AreSame(Section(before, section), Section(after, section)) ? 0 : null
            : stored[(section, id)].FirstOrDefault() is (var index, not null)
                && old[(section, id)].FirstOrDefault().Item is { } element
                && AreSame(element, now[(section, id)].FirstOrDefault().Item) ? index : null;
    }

    // pcs and crmsh write attributes in another order.
    private static bool AreSame(XElement? one, XElement? other) => one is null || other is null ? one == other
        : one.Name == other.Name && one.Attributes().Count() == other.Attributes().Count()
            && one.Attributes().All(attribute => other.Attribute(attribute.Name)?.Value == attribute.Value)
            && one.Elements().Count() == other.Elements().Count()
            && one.Elements().Zip(other.Elements()).All(pair => AreSame(pair.First, pair.Second));

    private static XElement? Section(XElement cib, string name) => cib.Element("configuration")?.Element(name);
}
