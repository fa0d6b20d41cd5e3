using Ha.Tests.Tidy;

namespace Ha.Tests.Vrrp;

internal static class GivenCaptures
{
    public static string Folder { get; } = Path.Combine(SourceTree.Root, "..", "shared", "vrrp-pcaps");

    public static IEnumerable<string> Names() => Directory.Exists(Folder)
        ? Directory.EnumerateFiles(Folder, "*.pcap").Select(path => Path.GetFileNameWithoutExtension(path)!)
            .Order(StringComparer.Ordinal)
        : ["none"];

    public static string PathOf(string name) => Path.Combine(Folder, $"{name}.pcap");
}
