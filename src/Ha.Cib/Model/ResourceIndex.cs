using System.Net;

namespace Ha.InformationBase.Model;

/// <summary>Finds resources without a search through the configuration, so that code may ask once for each
/// resource.</summary>
public static class ResourceIndex
{
    private static readonly ResourceCache<ILookup<string, Resource[]>> s_paths = new(configuration =>
        configuration.Resources.SelectMany(top => PathsIn([top])).ToLookup(path => path[0].Id));

    private static readonly ResourceCache<ILookup<string, Template>> s_templates =
        new(configuration => configuration.Templates.ToLookup(template => template.Id));

    private static readonly ResourceCache<ILookup<IPAddress, Primitive>> s_holders = new(configuration => (
        from primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
        from address in VirtualAddresses.Of(configuration.WithTemplate(primitive)).Distinct()
        select (address, primitive)).ToLookup(pair => pair.address, pair => pair.primitive));

    /// <summary>Returns a resource followed by those that contain it, innermost first. The list is empty if there is no
    /// such resource.</summary>
    public static IReadOnlyList<Resource> PathTo(Configuration configuration, string id) =>
        s_paths.Of(configuration)[id].FirstOrDefault() ?? [];

    internal static Template? TemplateOf(Configuration configuration, string id) =>
        s_templates.Of(configuration)[id].FirstOrDefault();

    internal static IEnumerable<Primitive> HoldersOf(Configuration configuration, IPAddress address) =>
        s_holders.Of(configuration)[address];

    private static IEnumerable<Resource[]> PathsIn(Resource[] path) => (path[0] switch
    {
        Group group => group.Members.SelectMany(member => PathsIn([member, .. path])),
        Clone clone => PathsIn([clone.Child, .. path]),
        Bundle { Child: { } child } => PathsIn([child, .. path]),
        _ => [],
    }).Prepend(path);
}
