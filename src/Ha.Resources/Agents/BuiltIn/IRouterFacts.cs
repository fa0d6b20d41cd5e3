using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>A VRRP virtual router's access to the cluster state, and its means of publishing its own state.</summary>
public interface IRouterFacts
{
    /// <summary>This node's name.</summary>
    string Self { get; }

    /// <summary>True while this node is in an active epoch, so that it can commit changes.</summary>
    bool IsActive { get; }

    /// <summary>True if the cluster engine reports that this partition has quorum.</summary>
    bool IsQuorate { get; }

    /// <summary>True if fencing is enabled. An unresponsive node then keeps its permission to be the active router (its
    /// grant) until it has been fenced.</summary>
    bool IsFencingEnabled { get; }

    /// <summary>The sorted names of all configured nodes.</summary>
    ValueList<string> Nodes { get; }

    /// <summary>Returns the nodes on which the resource may be promoted, in the scheduler's order of
    /// preference.</summary>
    ValueList<string> OrderOf(string resource);

    /// <summary>True if the committed state shows the resource running on this node or, for a promotable clone,
    /// promoted on it.</summary>
    bool IsActiveHere(string resource);

    /// <summary>Returns true if the resource's state on this node is unknown until it has been probed.</summary>
    bool AwaitsProbeHere(string resource);

    /// <summary>Returns false if the resource has been removed or renamed.</summary>
    bool IsConfigured(string resource);

    /// <summary>True if the committed state shows an instance of the resource promoted on this node.</summary>
    bool IsPromotedHere(string resource);

    /// <summary>Returns a transient node attribute, which is cleared when the node leaves, or null if it is not
    /// set.</summary>
    string? Attribute(string node, string name);

    /// <summary>Sets a transient attribute of this node, or removes it if the value is null. Completes when the change
    /// is committed.</summary>
    /// <returns>An error message, or empty on success.</returns>
    Task<string> SetAttribute(string name, string? value, CancellationToken cancel);

    /// <summary>Records that this node became the active router through VRRP, without a promote action. Completes when
    /// the change is committed.</summary>
    /// <returns>An error message, or empty on success.</returns>
    Task<string> TakeRole(string resource, string reason, CancellationToken cancel);

    /// <summary>Returns a task that completes at the next change of the cluster state.</summary>
    Task NextChange(CancellationToken cancel);
}
