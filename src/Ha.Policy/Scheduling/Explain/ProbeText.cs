using Ha.Policy.Scheduling.Actions;
using Ha.Policy.Scheduling.Graph;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Explain;

/// <summary>What the graph says with the probes of one resource: the same on all nodes but for the node's name and id.
/// Most of the graph of a first start are probes, so it is made once and repeated.</summary>
/// <param name="Parameters">The parameters that it tells.</param>
/// <param name="Meta">The settings of the probe that it tells.</param>
/// <param name="Head">All before the node.</param>
/// <param name="Tail">All after it.</param>
internal sealed record ProbeText(object Parameters, NameTable? Meta, string Head, string Tail)
{
    private const string OnNode = "CRM_meta_on_node";
    private const string OnNodeId = "CRM_meta_on_node_uuid";

    /// <summary>Writes it for another node.</summary>
    /// <returns>False where it is not known yet, or this action has more to say.</returns>
    public static bool TryWrite(PolicyRun run, PolicyAction action, XmlText xml)
    {
        if (SettingsOf(run, action)?.Text is not { } text || !ReferenceEquals(text.Meta, action.Meta)
            || !ReferenceEquals(text.Parameters, Ha.Policy.Scheduling.Unpack.Parameters.Of(run, action.Resource!, action.Node)))
        {
            return false;
        }

        xml.Again(text.Head);
        xml.Attribute(OnNode, action.Node!.Name);
        xml.Attribute(OnNodeId, action.Node.Id);
        xml.Again(text.Tail);
        return true;
    }

    /// <summary>Keeps what was written for a first node.</summary>
    public static void Remember(PolicyRun run, PolicyAction action, ReadOnlySpan<char> written)
    {
        if (written.IsEmpty || SettingsOf(run, action) is not { } settings)
        {
            return;
        }

        var node = $" {OnNode}=\"{action.Node!.Name}\" {OnNodeId}=\"{action.Node.Id}\"";
        if (written.IndexOf(node, StringComparison.Ordinal) is >= 0 and var at)
        {
            settings.Text = new ProbeText(
                Ha.Policy.Scheduling.Unpack.Parameters.Of(run, action.Resource!, action.Node), action.Meta,
                written[..at].ToString(), written[(at + node.Length)..].ToString());
        }
    }

    // Null for whatever may say more of its node than where it is.
    private static OperationSettings? SettingsOf(PolicyRun run, PolicyAction action)
    {
        if (action is not { IsPseudo: false, IntervalMs: 0, Extra: null, Downed: null, Node.IsRemoteKind: false }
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
