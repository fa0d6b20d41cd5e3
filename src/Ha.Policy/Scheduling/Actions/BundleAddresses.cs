using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Resolves the placeholder "#uname" in the address of a bundle's remote connection to the name of the node
/// that hosts the container.</summary>
internal static class BundleAddresses
{
    private const string Placeholder = "#uname";

    /// <summary>The name of the connection's address parameter.</summary>
    public const string Address = "addr";


    /// <summary>Returns true if the connection's address depends on where the container is placed.</summary>
    public static bool DependsOnPlacement(PolicyRun run, PolicyResource resource) =>
        resource.RemoteNode is not null
        && Parameters.Of(run, resource, null).GetValueOrDefault(Address) == Placeholder;

    /// <summary>Returns the host's name if the connection's address is the placeholder; null if it is not, or if the
    /// host is unknown.</summary>
    public static string? AddressFor(PolicyResource resource, IReadOnlyDictionary<string, string> parameters) =>
        resource.RemoteNode is not null && parameters.GetValueOrDefault(Address) == Placeholder
            ? HostOf(resource)
            : null;

    /// <summary>Returns the name of the node that the container is assigned to or, if it is unassigned, currently runs
    /// on.</summary>
    public static string? HostOf(PolicyResource connection)
    {
        var container = connection.Launcher;
        var node = container?.AssignedTo ?? container?.CurrentNode;
        return node?.Name;
    }
}
