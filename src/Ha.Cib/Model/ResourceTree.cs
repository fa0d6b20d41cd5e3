namespace Ha.InformationBase.Model;

/// <summary>Enumerates nested resources.</summary>
public static class ResourceTree
{
    /// <summary>Returns a resource followed by all resources that it contains.</summary>
    public static IEnumerable<Resource> Of(Resource resource) => resource switch
    {
        Group group => group.Members.Prepend<Resource>(group),
        Clone clone => Of(clone.Child).Prepend(clone),
        Bundle { Child: { } child } bundle => [bundle, child],
        _ => [resource],
    };

    /// <summary>Returns the primitives in a resource. A bundle yields none, because a running cluster does not accept
    /// bundles.</summary>
    public static IEnumerable<Primitive> PrimitivesOutsideBundles(Resource resource) => resource switch
    {
        Primitive primitive => [primitive],
        Group group => group.Members,
        Clone clone => PrimitivesOutsideBundles(clone.Child),
        _ => [],
    };

    /// <summary>Returns the resources with a function applied to each of them and to all their descendants.</summary>
    public static ValueList<Resource> Map(IEnumerable<Resource> resources, Func<Resource, Resource> map) =>
        resources.Select(resource => map(resource) switch
        {
            Group group => group with { Members = [.. Map(group.Members, map).Cast<Primitive>()] },
            Clone clone => clone with { Child = Map([clone.Child], map)[0] },
            Bundle { Child: { } child } bundle => bundle with { Child = (Primitive)map(child) },
            var other => other,
        }).ToValueList();
}
