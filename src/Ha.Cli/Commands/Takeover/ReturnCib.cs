using System.Xml.Linq;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Health.Records;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Layout;
using Ha.Resources.Secrets;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Writes the CIB with which Pacemaker takes the cluster back.</summary>
internal static class ReturnCib
{
    public static string Of(Cib cib, CorosyncConfiguration corosync, SecretStore secrets, HostFencing host)
    {
        var usable = HostFencingRules.ForPacemaker(cib.Configuration, host);
        var configuration = usable with
        {
            Resources = MemberRoles.WithoutMarks(usable.Resources),
            Nodes = [.. cib.Configuration.Nodes.Select(node =>
                corosync.Nodes.FirstOrDefault(one => one.Name == node.Name) is { } known ? node with { Id = $"{known.NodeId}" } : node)],
            Alerts = [.. cib.Configuration.Alerts.Where(alert => !IsBuiltIn(alert))],
        };
        var view = RecordRegistry.WithoutRecords(PacemakerView.Of(cib with { Configuration = configuration }));
        var root = XElement.Parse(CibXmlWriter.Write(view, CibDialect.Pacemaker21));
        root.Descendants("rsc_defaults").Descendants("nvpair")
            .Where(pair => pair.Attribute("name")?.Value == "keep-retrying"
                && BooleanText.IsFalse(pair.Attribute("value")?.Value)).Remove();
        root.Descendants("crm_config").Descendants("nvpair")
            .Where(pair => OptionKeys.NamesOf(OptionSupport.OwnUntilUndo).Contains(pair.Attribute("name")?.Value)).Remove();
        foreach (var value in root.Elements("configuration").Descendants().Attributes("value"))
        {
            var error = secrets.Resolve(ValueMap<string>.Of([new("value", value.Value)]), out var resolved);
            value.Value = error.Length == 0 ? resolved["value"] : throw new IOException($"Pacemaker needs the secrets as text, but {error}");
        }

        // Pacemaker's version must exceed that of every file that was saved under either manager.
        var adminEpoch = CibEdit.VersionOf(root).Admin;

        // The former CIB tells which schema the installed Pacemaker knows. The import has turned its ACLs into roles.
        if (PacemakerTools.LastCibFile is { } path && CibEdit.TryRead(File.ReadAllText(path), out var old, out _))
        {
            adminEpoch = Math.Max(adminEpoch, CibEdit.VersionOf(old!).Admin);
            old!.Attributes().Where(one => one.Name.LocalName is "validate-with" or "crm_feature_set").ToList()
                .ForEach(one => root.SetAttributeValue(one.Name, one.Value));
            root.Element("configuration")!.Add(old.Elements("configuration").Elements("acls"));
        }

        CibLayout.Apply(root, cib.Configuration, hidesOwnSettings: false);
        root.SetAttributeValue(AdminEpoch.Attribute, adminEpoch + 1);
        return root.ToString();
    }

    public static bool IsBuiltIn(Alert alert) => alert.Path.StartsWith(Alert.BuiltInPrefix, StringComparison.Ordinal);
}
