using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>What virtual routers see of the cluster, and how they tell others.</summary>
public interface IRouterFacts
{
    /// <summary>This node.</summary>
    string Self { get; }

    /// <summary>True while this node is in an active epoch.</summary>
    bool IsActive { get; }

    /// <summary>The engine says that this partition has quorum.</summary>
    bool IsQuorate { get; }

    /// <summary>Nodes that are silent are fenced before their grants count as over.</summary>
    bool IsFencingEnabled { get; }

    /// <summary>Names of all nodes of the configuration, sorted.</summary>
    ValueList<string> Nodes { get; }

    /// <summary>Nodes that may be promoted, in the policy engine's order, the best first.</summary>
    ValueList<string> OrderOf(string resource);

    /// <summary>A resource runs on this node, as the committed state has it; of a promotable clone: it is promoted
    /// here.</summary>
    bool IsActiveHere(string resource);

    /// <summary>An instance is promoted on this node, as the committed state has it.</summary>
    bool IsPromotedHere(string resource);

    /// <summary>An attribute of a node that is gone when the node leaves; null for none.</summary>
    string? Attribute(string node, string name);

    /// <summary>Sets an attribute of this node, or removes it (null); done once it is committed.</summary>
    /// <returns>Empty, or why it is not.</returns>
    Task<string> SetAttribute(string name, string? value, CancellationToken cancel);

    /// <summary>Says that this node became active by itself; done once it is committed.</summary>
    /// <returns>Empty, or why it is not.</returns>
    Task<string> TakeRole(string resource, string reason, CancellationToken cancel);

    /// <summary>Completes with the next change of what is known.</summary>
    Task NextChange(CancellationToken cancel);
}
