using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>The cached graph XML for one resource's probes, which differs between nodes only in the node's name and ID.
/// At cluster startup most of the graph is probes, so the text is built once and reused.</summary>
/// <param name="Parameters">The parameters that the text was built from.</param>
/// <param name="Meta">The meta attributes that the text was built from.</param>
/// <param name="Head">The XML before the node's name and ID.</param>
/// <param name="Tail">The XML after the node's name and ID.</param>
internal sealed record ProbeText(object Parameters, NameTable? Meta, string Head, string Tail)
{
    private const string OnNode = "CRM_meta_on_node";
    private const string OnNodeId = "CRM_meta_on_node_uuid";

    /// <summary>Writes the cached text for an action's node.</summary>
    /// <returns>False if nothing is cached yet or the cached text does not apply to this action.</returns>
    public static bool TryWrite(PolicyRun run, PolicyAction action, XmlText xml)
    {
        if (SettingsOf(run, action)?.ProbeXml is not { } text || !ReferenceEquals(text.Meta, action.Meta)
            || !ReferenceEquals(
                text.Parameters, Ha.Policy.Scheduling.Unpack.Parameters.Of(run, action.Resource!, action.Node)))
        {
            return false;
        }

        xml.WriteRaw(text.Head);
        xml.Attribute(OnNode, action.Node!.Name);
        xml.Attribute(OnNodeId, action.Node.Id);
        xml.WriteRaw(text.Tail);
        return true;
    }

    /// <summary>Caches the text that was just written for a probe.</summary>
    public static void Cache(PolicyRun run, PolicyAction action, ReadOnlySpan<char> written)
    {
        if (written.IsEmpty || SettingsOf(run, action) is not { } settings)
        {
            return;
        }

        var node = $" {OnNode}=\"{action.Node!.Name}\" {OnNodeId}=\"{action.Node.Id}\"";
        if (written.IndexOf(node, StringComparison.Ordinal) is >= 0 and var at)
        {
            settings.ProbeXml = new ProbeText(
                Ha.Policy.Scheduling.Unpack.Parameters.Of(run, action.Resource!, action.Node), action.Meta,
                written[..at].ToString(), written[(at + node.Length)..].ToString());
        }
    }

    // Returns the cache entry that stores this probe's XML. Returns null if the action is not a probe, or if its XML
    // may differ between nodes in more than the node's name and ID.
    private static OperationSettings? SettingsOf(PolicyRun run, PolicyAction action)
    {
        if (action is not { IsPseudo: false, IntervalMs: 0, Extra: null, NodesTakenOffline: null,
            Node.IsRemoteKind: false }
            || action.Resource is not { IsPrimitive: true, RemoteNode: null, Launcher: null } resource
            || !action.Is(Tasks.Monitor))
        {
            return null;
        }

        for (var each = resource; each is not null; each = each.Parent)
        {
            if (each.IsCollective)
            {
                return null;
            }
        }

        return ActionMeta.SettingsOf(run, resource, action.Task, action.IntervalMs);
    }
}
