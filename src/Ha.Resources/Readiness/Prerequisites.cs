using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Resources.Readiness;

/// <summary>Decides whether something that is missing on a standby may appear when other resources start there, as a
/// program on a shared file system does.</summary>
internal static class Prerequisites
{
    /// <summary>Returns "not ready", or "unknown" if an earlier resource may create what is missing.</summary>
    public static ResourceReadiness Missing(Primitive primitive, Configuration configuration, string reason) =>
        Before(primitive, configuration).FirstOrDefault(one => !VirtualAddresses.Of(one).Any()) is { } provider
            ? ResourceReadiness.Unknown($"{reason}, but {provider.Id} starts first") : ResourceReadiness.NotReady(reason);

    /// <summary>Returns whether the device, image or directory that a <c>Filesystem</c> resource mounts exists. A name
    /// with two leading slashes is an SMB share.</summary>
    public static ResourceReadiness OfDevice(Primitive primitive, Configuration configuration) =>
        primitive.Agent is { Type: "Filesystem" } && primitive.Parameters.All(set => set.Rule is null)
        && primitive.Parameters.EffectiveValue("device") is ['/', not '/', ..] device && !Path.Exists(device)
            ? Missing(primitive, configuration, $"the device {device} does not exist") : ResourceReadiness.Ready;

    /// <summary>True if a path may be on storage that the cluster mounts.</summary>
    public static bool MayBeMounted(Primitive primitive, Configuration configuration, string path) =>
        Before(primitive, configuration).Any(one => one.Agent switch
        {
            { Type: "Filesystem" } when one.Parameters.EffectiveValue("directory") is { } directory =>
                path.StartsWith(directory.TrimEnd('/') + "/", StringComparison.Ordinal) || IsBehindLink(path),
            { Class: "ocf" } => !VirtualAddresses.Of(one).Any() && !path.StartsWith("/usr/", StringComparison.Ordinal),
            var agent => agent?.Type.EndsWith(".mount", StringComparison.Ordinal) == true,
        });

    private static bool IsBehindLink(string? path) =>
        path is not null && (new FileInfo(path).LinkTarget is not null || IsBehindLink(Path.GetDirectoryName(path)));

    // Without an order constraint, only the earlier members of a group start first.
    private static IEnumerable<Primitive> Before(Primitive primitive, Configuration configuration)
    {
        if (ServiceSet.Of(configuration, primitive.Id) is not { } set)
        {
            return [];
        }

        var own = set.Tops.SelectMany(ResourceTree.Of).Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        var ordered =
            from order in configuration.Constraints.OfType<OrderConstraint>()
            let names = ConstraintContent.NamesIn(order)
            where order.Then is { } then ? own.Contains(then) : own.Overlaps(names)
            from name in names.Except([order.Then ?? ""])
            from member in ServiceSet.Of(configuration, name)?.Members ?? []
            where member.Id != primitive.Id && member.Agent is not { Class: "ha" }
            select member;
        return set.Members.TakeWhile(one => one.Id != primitive.Id).Concat(ordered);
    }
}
