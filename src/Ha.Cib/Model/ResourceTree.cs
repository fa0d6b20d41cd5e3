namespace Ha.InformationBase.Model;

/// <summary>Resources that have others in them.</summary>
public static class ResourceTree
{
    /// <summary>A resource, and after it what is in it.</summary>
    public static IEnumerable<Resource> Of(Resource resource) => resource switch
    {
        Group group => group.Members.Prepend<Resource>(group),
        Clone clone => Of(clone.Child).Prepend(clone),
        Bundle { Child: { } child } bundle => [bundle, child],
        _ => [resource],
    };

    /// <summary>Returns the primitives in a resource. A bundle has none here, because a running cluster refuses
    /// bundles.</summary>
    public static IEnumerable<Primitive> PrimitivesOutsideBundles(Resource resource) => resource switch
    {
        Primitive primitive => [primitive],
        Group group => group.Members,
        Clone clone => PrimitivesOutsideBundles(clone.Child),
        _ => [],
    };
}
