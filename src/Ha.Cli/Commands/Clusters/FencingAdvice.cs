using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>Advice on valid setups with which one network fault can take healthy hosts down.</summary>
/// <remarks>These are not warnings, because 'ha check --strict' must keep accepting such clusters.</remarks>
internal static class FencingAdvice
{
    /// <summary>The advice for a cluster of two voting nodes.</summary>
    public const string ForTwoNodes =
        "Add a third host as a witness (a node that only votes) with 'ha node add NAME=ADDRESS --witness'. "
        + "Without one, two nodes that lose contact try to fence each other, and a slow fence device can power off both. "
        + "Until then, run 'ha node fence' once on an online node, so that the cluster learns how long the device takes.";

    /// <summary>Returns the advice for a configuration.</summary>
    public static IEnumerable<string> Of(Configuration configuration) =>
        configuration.IsFencingEnabled && Witnesses.Of(configuration).IsEmpty && !StoreWitness.IsOn(configuration)
        && configuration.Nodes.Count(node => node is { Kind: NodeKind.Member, Votes: > 0 }) == 2 ? [ForTwoNodes] : [];
}
