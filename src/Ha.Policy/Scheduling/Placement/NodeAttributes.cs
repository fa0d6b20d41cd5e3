using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Looks up node attributes on behalf of a resource, using the host's attributes for a guest node where
/// required.</summary>
internal static class NodeAttributes
{
    public const string Name = "#uname";

    /// <summary>Returns true if the resource uses the host's attributes instead of the guest node's
    /// (container-attribute-target=host).</summary>
    public static bool UsesHostAttributes(PolicyResource resource) =>
        resource.Meta.GetValueOrDefault("container-attribute-target") == "host";

    /// <summary>Returns an attribute of a node or of its container's host.</summary>
    /// <param name="node">The node.</param>
    /// <param name="name">The attribute's name.</param>
    /// <param name="ofHost">True to use the host's attribute if the node is a guest node.</param>
    /// <param name="isAssigned">True to use the container's assigned host; false to use its current host.</param>
    public static string? Of(PolicyNode node, string name, bool ofHost, bool isAssigned)
    {
        if (!ofHost || !node.IsGuest)
        {
            return node.Attribute(name);
        }

        var container = node.RemoteResource!.Launcher!;
        var host = isAssigned ? container.AssignedTo : container.CurrentNode;
        return host?.Attribute(name);
    }

    /// <summary>Returns the attribute value that a colocation compares. A bundled resource counts as running on its
    /// container's host.</summary>
    public static string? ForColocation(PolicyNode node, string name, PolicyResource resource) =>
        node.IsGuest && ((IsBundled(resource) && IsOfBundle(node)) || UsesHostAttributes(resource))
            ? Of(node, name, ofHost: true, isAssigned: true)
            : node.Attribute(name);

    /// <summary>Returns true if the resource is part of a bundle: a container, IP address, connection or bundled
    /// resource.</summary>
    public static bool IsBundled(PolicyResource resource) =>
        resource.Parent is not null && resource.Top(includeBundle: true).Kind == ResourceKind.Bundle;

    /// <summary>Returns true if the node is the guest node of a bundle replica.</summary>
    public static bool IsOfBundle(PolicyNode node) => node.RemoteResource is { } remote && IsBundled(remote);
}
