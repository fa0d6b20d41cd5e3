using Ha.InformationBase.Keys;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.Model;

/// <summary>The cluster option <c>failover-without-fencing</c>, with which one of two nodes continues when it loses the
/// other, although that one may still be running.</summary>
public static class UnfencedPair
{
    /// <summary>The name of the option.</summary>
    public const string Option = "failover-without-fencing";

    /// <summary>The types of the built-in database agents.</summary>
    public static IReadOnlyList<string> DatabaseTypes { get; } = ["mariadb", "postgresql", "redis"];

    /// <summary>True if the option is set, and applies to this cluster.</summary>
    public static bool IsOn(Configuration configuration) =>
        IsPair(configuration) && OptionKeys.FailoverWithoutFencing.Of(configuration);

    /// <summary>True for a cluster without fencing whose only two nodes have equal votes and run resources.</summary>
    public static bool IsPair(Configuration configuration) =>
        configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Take(3).ToList() is [var one, var other]
        && one.Votes == other.Votes && !configuration.IsFencingEnabled && Witnesses.Of(configuration).IsEmpty;

    /// <summary>Returns the node that has neither shut down nor been confirmed off, and is unreachable. Returns null if
    /// there is none, or if the option is not on.</summary>
    public static string? LostPeer(Cib cib) => !IsOn(cib.Configuration) ? null : cib.Configuration.Nodes
        .FirstOrDefault(node => cib.Status.Find(node.Name) is { IsRemote: false, IsMember: false, Expected: "member" })
        ?.Name;

    /// <summary>Returns the file systems that move between the nodes on one block device. Mounting one on both nodes
    /// would destroy it.</summary>
    public static IEnumerable<Primitive> OnSharedDisk(Configuration configuration) =>
        from top in configuration.Resources
        where top is not Clone
        from primitive in ResourceTree.PrimitivesOutsideBundles(top)
        let whole = configuration.WithTemplate(primitive)
        where whole.Agent is { Class: "ocf", Type: "Filesystem" } && IsOnBlockDevice(whole)
            && !FollowsDrbd(configuration, primitive.Id)
        select primitive;

    private static bool IsOnBlockDevice(Primitive fileSystem)
    {
        var device = fileSystem.Parameters.EffectiveValue("device") ?? "";
        bool Starts(string prefix) => device.StartsWith(prefix, StringComparison.Ordinal);
        return (Starts("/dev/") && !Starts("/dev/drbd")) || Starts("-U") || Starts("-L") || Starts("UUID=")
            || Starts("LABEL=") || Starts("PARTUUID=") || Starts("PARTLABEL=");
    }

    private static bool FollowsDrbd(Configuration configuration, string resource) => configuration.Resources
        .Where(top => ResourceTree.Of(top).Any(part => part is Primitive { Agent.Type: "drbd" }))
        .SelectMany(ResourceTree.Of)
        .Any(part => ServiceSet.Of(configuration, resource)?.Followed.Contains(part.Id) is true);
}
