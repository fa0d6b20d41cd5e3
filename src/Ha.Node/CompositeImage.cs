using System.Reflection;

namespace Ha.Node;

/// <summary>The assemblies that the package has precompiled into one image; see Ha.Node.csproj.</summary>
internal static class CompositeImage
{
    /// <summary>Loads them all. An upgrade replaces their files, and the runtime aborts if it then loads one that does
    /// not belong to the image in memory.</summary>
    public static void LoadAssemblies()
    {
        foreach (var name in (AppContext.GetData("Ha.CompositeAssemblies") as string)?.Split(' ') ?? [])
        {
            Assembly.Load(name);
        }
    }
}
