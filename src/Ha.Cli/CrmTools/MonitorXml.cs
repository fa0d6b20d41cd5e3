using System.Globalization;
using System.Text;
using System.Xml;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;

namespace Ha.Cli.CrmTools;

/// <summary>Formats the cluster status like <c>crm_mon --output-as=xml</c>; see crm_mon(8). Each element is on its own
/// line, because agents parse the output line by line.</summary>
internal static class MonitorXml
{
    // The XML declaration is a literal, because an XmlWriter on a StringBuilder would declare the encoding as UTF-16.
    private const string Declaration = "<?xml version=\"1.0\"?>\n";

    private static readonly XmlWriterSettings s_settings = new() { Indent = true, OmitXmlDeclaration = true };

    /// <summary>Returns the XML text.</summary>
    /// <param name="context">The cluster state.</param>
    /// <param name="isOld">True for the legacy --as-xml format, whose root element is crm_mon.</param>
    public static string Of(ToolContext context, bool isOld)
    {
        var text = new StringBuilder(Declaration);
        using (var xml = XmlWriter.Create(text, s_settings))
        {
            xml.WriteStartElement(isOld ? "crm_mon" : "pacemaker-result");
            if (isOld)
            {
                xml.WriteAttributeString("version", EmulatedPacemaker.Version);
            }
            else
            {
                xml.WriteAttributeString("api-version", "2.25");
                xml.WriteAttributeString("request", "crm_mon");
            }

            WriteSummary(xml, context);
            xml.WriteStartElement("nodes");
            foreach (var node in context.Cib.Configuration.Nodes)
            {
                WriteNode(xml, context.Cib, node);
            }

            xml.WriteEndElement();
            xml.WriteStartElement("resources");
            foreach (var resource in context.Cib.Configuration.Resources)
            {
                WriteResource(xml, context.Cib, resource);
            }

            xml.WriteEndElement();
            xml.WriteStartElement("bans");
            foreach (var ban in LocationFacts.Bans(context.Cib, context.Now))
            {
                xml.WriteStartElement("ban");
                xml.WriteAttributeString("id", ban.Constraint);
                xml.WriteAttributeString("resource", ban.Resource);
                xml.WriteAttributeString("node", ban.Node);
                xml.WriteAttributeString("weight", "-1000000");
                Write(xml, "promoted-only", ban.IsOfPromotion);
                Write(xml, "master_only", ban.IsOfPromotion);
                xml.WriteEndElement();
            }

            xml.WriteEndElement();
            xml.WriteEndElement();
        }

        return text.ToString();
    }

    // DRBD's fence-peer handler reads the quorum state from the current_dc line.
    private static void WriteSummary(XmlWriter xml, ToolContext context)
    {
        var options = context.Cib.Configuration;
        xml.WriteStartElement("summary");
        xml.WriteStartElement("stack");
        xml.WriteAttributeString("type", "corosync");
        xml.WriteEndElement();
        xml.WriteStartElement("current_dc");
        var coordinator = context.Cib.FindCoordinator();
        Write(xml, "present", coordinator is not null);
        if (coordinator is not null)
        {
            xml.WriteAttributeString("version", EmulatedPacemaker.Version);
            xml.WriteAttributeString("name", coordinator.Name);
            xml.WriteAttributeString("id", coordinator.Id);
            Write(xml, "with_quorum", context.HasQuorum);
        }

        xml.WriteEndElement();
        Number(xml, "nodes_configured", options.Nodes.Count);
        Number(xml, "resources_configured", options.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>().Count());
        xml.WriteStartElement("cluster_options");
        Write(xml, "stonith-enabled", options.IsFencingEnabled);
        Write(xml, "symmetric-cluster", !BooleanText.IsFalse(options.Property("symmetric-cluster")));
        xml.WriteAttributeString("no-quorum-policy", options.Property("no-quorum-policy") ?? "stop");
        Write(xml, "maintenance-mode", BooleanText.IsTrue(options.Property("maintenance-mode")));
        xml.WriteEndElement();
        xml.WriteEndElement();
    }

    private static void Number(XmlWriter xml, string name, int number)
    {
        xml.WriteStartElement(name);
        xml.WriteAttributeString("number", number.ToString(CultureInfo.InvariantCulture));
        xml.WriteEndElement();
    }

    private static void WriteNode(XmlWriter xml, Cib cib, Ha.InformationBase.Model.Node node)
    {
        var state = cib.Status.Find(node.Name);
        xml.WriteStartElement("node");
        xml.WriteAttributeString("name", node.Name);
        xml.WriteAttributeString("id", node.Id);
        Write(xml, "online", ClusterTools.IsMember(cib, node.Name));
        Write(xml, "standby", BooleanText.IsTrue(AttributeTools.Value(cib, node.Name, "standby")));
        Write(xml, "maintenance", BooleanText.IsTrue(AttributeTools.Value(cib, node.Name, "maintenance")));
        Write(xml, "pending", state is { IsMember: true, Join: not "member" });
        Write(xml, "unclean", state is { Expected: "member", IsMember: false });
        Write(xml, "is_dc", cib.FindCoordinator()?.Name == node.Name);
        xml.WriteAttributeString("type", node.Kind == NodeKind.Remote ? "remote" : "member");
        xml.WriteEndElement();
    }

    private static void WriteResource(XmlWriter xml, Cib cib, Resource resource)
    {
        switch (resource)
        {
            case Group group:
                xml.WriteStartElement("group");
                xml.WriteAttributeString("id", group.Id);
                foreach (var member in group.Members)
                {
                    WriteResource(xml, cib, member);
                }

                xml.WriteEndElement();
                break;
            case Clone clone:
                xml.WriteStartElement("clone");
                xml.WriteAttributeString("id", clone.Id);
                WriteResource(xml, cib, clone.Child);
                xml.WriteEndElement();
                break;
            case Primitive primitive:
                var written = cib.Status.Nodes.SelectMany(state => state.History
                    .Where(history => history.ResourceId == primitive.Id
                        || history.ResourceId.StartsWith(primitive.Id + ":", StringComparison.Ordinal))
                    .Select(history => (state, history, role: ClusterTools.RoleOf(history))))
                    .Where(one => one.role != "Stopped")
                    .Select(one => WritePrimitive(
                        xml, primitive, one.history.ResourceId, one.role, one.state, HasFailed(one.history)))
                    .Count();
                if (written == 0)
                {
                    WritePrimitive(xml, primitive, primitive.Id, "Stopped", null, hasFailed: false);
                }

                break;
        }
    }

    // True if the resource's latest operation failed. Earlier failures are ignored, because the resource may have
    // recovered. Agents check the resulting "failed" attribute to avoid replicating from a failed primary.
    private static bool HasFailed(ResourceHistory history) => history.Entries
        .Where(entry => entry.Status != OperationStatus.Pending && entry.Operation != OperationName.Notify
            && !entry.Id.EndsWith("_last_failure_0", StringComparison.Ordinal))
        .OrderBy(entry => entry.CallId)
        .LastOrDefault() is { } last
        && (last.Status != OperationStatus.Done || last.ExitCode is not (0 or 8 or 190 or 191));

    private static bool WritePrimitive(
        XmlWriter xml, Primitive primitive, string id, string role, NodeState? state, bool hasFailed)
    {
        xml.WriteStartElement("resource");
        xml.WriteAttributeString("id", id);
        xml.WriteAttributeString("resource_agent", primitive.Agent?.ToString() ?? "");
        xml.WriteAttributeString("role", role);
        Write(xml, "active", state is not null);
        Write(xml, "orphaned", false);
        Write(xml, "failed", hasFailed);
        xml.WriteAttributeString("nodes_running_on", state is null ? "0" : 1.ToString(CultureInfo.InvariantCulture));
        if (state is not null)
        {
            xml.WriteStartElement("node");
            xml.WriteAttributeString("name", state.Name);
            xml.WriteAttributeString("id", state.Id);
            Write(xml, "cached", true);
            xml.WriteEndElement();
        }

        xml.WriteEndElement();
        return true;
    }

    private static void Write(XmlWriter xml, string name, bool value) =>
        xml.WriteAttributeString(name, value ? "true" : "false");
}
