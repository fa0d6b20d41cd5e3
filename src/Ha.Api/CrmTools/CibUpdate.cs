using System.Xml.Linq;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Api.CrmTools;

/// <summary>Shows the cluster as Pacemaker's XML, and turns an edit of that XML into changes of the cluster.</summary>
internal static class CibUpdate
{
    public const string SchemaError = "Call failed: Update does not conform to the configured schema";

    private const string UnknownElement = "HA4015";

    private static readonly string[] s_asWhole =
        ["crm_config", "rsc_defaults", "op_defaults", "fencing-topology", "tags"];

    /// <summary>Returns the XML that <c>cibadmin --query</c> prints.</summary>
    public static string TextOf(ToolContext context)
    {
        if (context.FileText is { } text)
        {
            return text;
        }

        var view = RecordRegistry.WithoutRecords(PacemakerView.Of(context.Cib));
        return CibXmlWriter.Write(
            view with { Configuration = PacemakerView.WithoutDefaultOperations(view.Configuration) },
            context.IsFromDrbd ? CibDialect.DrbdHandler : CibDialect.Pacemaker21);
    }

    /// <summary>Returns the outcome of an edit, which changes the root element in place or returns an error.</summary>
    public static ToolOutcome Of(ToolContext context, Func<XElement, ToolOutcome.Fail?> edit)
    {
        if (!CibEdit.TryRead(TextOf(context), out var before, out var parseError))
        {
            return new ToolOutcome.Fail(ExitCode.BadConfiguration, $"CIB_file: {parseError}");
        }

        var after = new XDocument(new XElement(before!)).Root!;
        return edit(after) ?? Finish(context, before!, after);
    }

    /// <summary>Sets a name in an element's attribute sets of one kind, or deletes it if the value is null.</summary>
    public static ToolOutcome SetValue(
        ToolContext context, Func<XElement, XElement> ownerIn, string kind, string name, string? value) =>
            Of(context, cib =>
    {
        var owner = ownerIn(cib);
        var sets = owner.Elements(kind).Where(set => set.Element("rule") is null).ToList();
        sets.Elements("nvpair").Where(pair => pair.Attribute("name")?.Value == name).Remove();
        if (value is not null)
        {
            if (sets.Count == 0)
            {
                sets.Add(new XElement(kind, new XAttribute("id", $"{CibEdit.IdOf(owner) ?? owner.Name}-{kind}")));
                owner.AddFirst(sets[0]);
            }

            sets[0].Add(new XElement(
                "nvpair", new XAttribute("id", $"{CibEdit.IdOf(sets[0])}-{name}"), new XAttribute("name", name),
                new XAttribute("value", value)));
        }

        return null;
    });

    private static ToolOutcome Finish(ToolContext context, XElement before, XElement after)
    {
        // The empty sections that CibEdit.Section created during the lookup are no change.
        after.Element("configuration")?.Elements()
            .Where(one => !one.HasElements && Section(before, one.Name.LocalName) is null).Remove();
        if (before.Elements().SequenceEqual(after.Elements(), XNode.EqualityComparer))
        {
            return new ToolOutcome.Print("");
        }

        var (shown, edited, readError) = Read(before, after);
        if (shown is null || edited is null)
        {
            return Invalid(readError);
        }

        var present = context.Cib.Configuration;
        var (configured, overrides) = EditedOverrides.Separate(present, shown.Configuration, edited.Configuration);
        var (next, problem) = EditedConfiguration.Apply(present, configured, Places(before, after));
        if (next is null || context.FileText is not null)
        {
            return next is null ? Invalid(problem) : new ToolOutcome.Rewrite(BumpVersion(after).ToString() + "\n");
        }

        if (WhyReadOnly(shown, edited, after) is { } reason)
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
        var file = ClusterFileReader.ReadText(ClusterFileWriter.Write(next), agents: context.Agents().Validation);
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
        if (ProtectedResources.Refusal(cib.Configuration, revision, []) is { } refusal)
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

        if (Section(after, "acls") is not null)
        {
            return "ACLs are not supported. Use the cluster options access-admins, access-operators and access-viewers.";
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
        var unknown = now.Items.Where(one => one.Code == UnknownElement).Select(one => one.Message)
            .Except(old.Items.Select(one => one.Message));
        var error = now.Items.FirstOrDefault(one => one.Severity == Severity.Error)?.Message
            ?? unknown.FirstOrDefault()?.Replace(" and is ignored", ". Nothing was changed.", StringComparison.Ordinal) ?? "";
        return (shown, error.Length > 0 ? null : edited, error);
    }

    // Increments the epoch attribute and resets num_updates, as Pacemaker does when it changes a CIB file.
    private static XElement BumpVersion(XElement cib)
    {
        cib.SetAttributeValue("epoch", CibEdit.VersionOf(cib).Epoch + 1);
        cib.SetAttributeValue("num_updates", "0");
        return cib;
    }

    // Returns the function that gives the former index of an unchanged element.
    private static Func<string, string, int?> Places(XElement before, XElement after)
    {
        static ILookup<(string, string?), (int Index, XElement Item)> Children(XElement cib) =>
            cib.Elements("configuration").Elements().SelectMany(section => section.Elements().Index())
                .ToLookup(one => (one.Item.Parent!.Name.LocalName, CibEdit.IdOf(one.Item)));

        var (old, now) = (Children(before), Children(after));
        return (section, id) => s_asWhole.Contains(section)
            ? AreSame(Section(before, section), Section(after, section)) ? 0 : null
            : old[(section, id)].FirstOrDefault() is (var index, { } element)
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
