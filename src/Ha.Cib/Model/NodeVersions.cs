namespace Ha.InformationBase.Model;

/// <summary>Compares the versions of ha that the nodes publish after they have joined.</summary>
public static class NodeVersions
{
    /// <summary>The name of the transient node attribute that holds the version.</summary>
    public const string Attribute = "#ha-version";

    /// <summary>The attribute with a daemon's feature level, which it publishes before its version.</summary>
    public const string LevelAttribute = "#ha-feature-level";

    /// <summary>Returns true unless a rolling upgrade is in progress or a node has only just joined.</summary>
    public static bool AreEqual(Status status) => status.Nodes.Where(node => node.IsProcessUp == true)
        .DistinctBy(node => node.Attributes.EffectiveValue(Attribute)).Count() <= 1;
}
