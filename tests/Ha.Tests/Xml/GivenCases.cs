using Ha.Tests.Tidy;

namespace Ha.Tests.Xml;

/// <summary>Pacemaker's recorded scheduler cases, which lie beside the checkout where they are given.</summary>
internal static class GivenCases
{
    public static string Folder { get; } = Path.Combine(SourceTree.Root, "..", "shared", "pacemaker-scheduler", "xml");

    public static IEnumerable<string> Files =>
        Directory.EnumerateFiles(Folder, "*.xml").Order(StringComparer.Ordinal);
}
