using System.Text;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Xml;

/// <summary>Writes the CIB model as Pacemaker CIB XML that <see cref="CibXmlReader"/> reads back to equal values.
/// Missing element IDs are generated.</summary>
public static class CibXmlWriter
{
    private const string Schema21 = "pacemaker-3.9";
    private const string FeatureSet = "3.20.0";
    private const string Schema = "pacemaker-3.10";

    /// <summary>Returns the XML of a CIB.</summary>
    /// <param name="cib">The configuration and status.</param>
    /// <param name="dialect">The Pacemaker version to target.</param>
    public static string Write(Cib cib, CibDialect dialect = CibDialect.AsWritten)
    {
        var text = new StringBuilder();
        using (var output = new CibOutput(text, dialect))
        {
            output.Open("cib").All(RootOf(cib, output.IsForPacemaker21));
            WriteConfiguration(output, cib.Configuration);
            WriteStatus(output, cib.Status);
            output.Close();
        }

        return text.Append('\n').ToString();
    }

    /// <summary>Returns the text with the characters that XML does not allow replaced.</summary>
    public static string Printable(string text) => CibOutput.Printable(text);

    /// <summary>Returns a name as a valid XML ID.</summary>
    public static string IdOf(string name) => CibOutput.Cleaned(name);

    /// <summary>Returns the root element's attributes for a CIB that was not read from XML.</summary>
    internal static ValueMap<string> VersionOf(Cib cib) => ValueMap<string>.Of(
    [
        new(AdminEpoch.Attribute, $"{AdminEpoch.Of(cib.Configuration) ?? 0}"), new("epoch", $"{Math.Max(1, cib.Revision)}"),
        new("num_updates", "0"), new("crm_feature_set", FeatureSet), new("validate-with", Schema),
    ]);

    private static ValueMap<string> RootOf(Cib cib, bool isOld)
    {
        var attributes = cib.ImportedAttributes.IsEmpty ? VersionOf(cib) : cib.ImportedAttributes;
        attributes = isOld
            ? attributes.SetItem("crm_feature_set", EmulatedPacemaker.FeatureSet).SetItem("validate-with", Schema21)
            : attributes;
        attributes = cib.Status.HasQuorum is { } hasQuorum && !attributes.ContainsKey("have-quorum")
            ? attributes.SetItem("have-quorum", hasQuorum ? "1" : "0")
            : attributes;
        return cib.Status.CoordinatorId is { } coordinator && !attributes.ContainsKey("dc-uuid")
            ? attributes.SetItem("dc-uuid", coordinator)
            : attributes;
    }

    private static void WriteConfiguration(CibOutput output, Configuration configuration)
    {
        output.Reserve(
        [
            .. configuration.Resources.SelectMany(ResourceTree.Of).Select(one => one.Id),
            .. configuration.Templates.Select(one => one.Id),
            .. configuration.Constraints.Select(one => one.Id),
            .. configuration.Tags.Select(one => one.Id),
            .. configuration.Alerts.Select(one => one.Id),
        ]);
        output.Open("configuration");
        Section(output, "crm_config", isWanted: true, () => AttributeSetXml.Write(
            output, "cluster_property_set", "cib-bootstrap-options", WithName(configuration)));
        Section(output, "nodes", isWanted: true, () => ClusterXml.Write(output, configuration.Nodes));
        Section(output, "resources", isWanted: true, () =>
        {
            foreach (var template in configuration.Templates)
            {
                ResourceOutput.Write(output, template);
            }

            foreach (var resource in configuration.Resources)
            {
                ResourceOutput.Write(output, resource);
            }
        });
        Section(output, "constraints", isWanted: true, () =>
            ConstraintSection.Known.Write(output, configuration.Constraints));
        Section(output, "fencing-topology", !configuration.FencingLevels.IsEmpty, () =>
            ClusterXml.Write(output, configuration.FencingLevels));
        Section(output, "op_defaults", !configuration.OperationDefaults.IsEmpty, () =>
            AttributeSetXml.Write(output, "meta_attributes", "op-defaults", configuration.OperationDefaults));
        Section(output, "rsc_defaults", !configuration.ResourceDefaults.IsEmpty, () =>
            AttributeSetXml.Write(output, "meta_attributes", "rsc-defaults", configuration.ResourceDefaults));
        Section(output, "tags", !configuration.Tags.IsEmpty, () => ClusterXml.Write(output, configuration.Tags));
        Section(output, "alerts", !configuration.Alerts.IsEmpty, () => ClusterXml.Write(output, configuration.Alerts));
        output.Close();
    }

    private static void Section(CibOutput output, string name, bool isWanted, Action content)
    {
        if (isWanted)
        {
            output.Open(name);
            content();
            output.Close();
        }
    }

    // Pacemaker stores the cluster name as the option cluster-name, whereas the model has a separate property for it.
    private static ValueList<AttributeSet> WithName(Configuration configuration)
    {
        var sets = configuration.Properties;
        if (configuration.ClusterName.Length == 0 || configuration.Property("cluster-name") is not null)
        {
            return sets;
        }

        var pair = new NameValue("cluster-name", configuration.ClusterName);
        return sets.IsEmpty
            ? [AttributeSet.Of("cib-bootstrap-options", [pair])]
            : sets.SetItem(0, sets[0] with { Values = sets[0].Values.Add(pair) });
    }

    private static void WriteStatus(CibOutput output, Status status)
    {
        output.Open("status");
        foreach (var node in status.Nodes)
        {
            StatusOutput.Write(output, node);
        }

        if (!status.Tickets.IsEmpty)
        {
            output.Open("tickets");
            foreach (var ticket in status.Tickets)
            {
                StatusOutput.Write(output, ticket);
            }

            output.Close();
        }

        output.Close();
    }
}
