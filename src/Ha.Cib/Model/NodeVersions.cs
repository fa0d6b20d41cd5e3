using Ha.InformationBase.Keys;

namespace Ha.InformationBase.Model;

/// <summary>Compares the versions of ha that the nodes publish after they have joined.</summary>
public static class NodeVersions
{
    /// <summary>Returns true unless a rolling upgrade is in progress or a node has only just joined.</summary>
    public static bool AreEqual(Status status) => status.Nodes.Where(node => node.IsProcessUp == true)
        .DistinctBy(node => node.Attributes.EffectiveValue(AttributeKeys.Version.Name)).Count() <= 1;
}
