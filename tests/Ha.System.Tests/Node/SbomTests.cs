using System.Diagnostics;
using System.Text.Json.Nodes;
using Ha.Tests.Tidy;

namespace Ha.Tests.Node;

public sealed class SbomTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory();

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    public async Task Each_library_and_runtime_is_listed_with_its_license()
    {
        Assert.Equal((0, ""), await Run("MIT"));

        var components = JsonNode.Parse(await File.ReadAllTextAsync($"{_root}/sbom.cdx.json"))!["components"]!;
        Assert.Equal(
            ["pkg:nuget/Lib@1.0", "pkg:nuget/Run.NativeAOT.linux-x64@3.0", "pkg:nuget/Run@2.0"],
            components.AsArray().Select(one => one!["purl"]!.ToString()));
        var notices = await File.ReadAllTextAsync($"{_root}/third-party-notices.txt");
        Assert.Contains("Lib 1.0\n  Copyright: Example\n\nPermission is hereby granted", notices, StringComparison.Ordinal);
        Assert.Contains("Run 2.0\n  Copyright: Example\n\nOwn terms", notices, StringComparison.Ordinal);
        Assert.Contains("Run 2.0\n  Copyright: Example\n\nFurther notices", notices, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_library_without_a_license_text_fails_the_package()
    {
        var (code, error) = await Run("Zlib");
        Assert.Equal(1, code);
        Assert.StartsWith("sbom: Lib has no license file", error, StringComparison.Ordinal);
    }

    private async Task<(int Code, string Error)> Run(string license)
    {
        AddPackage("lib/1.0", "expression", license);
        AddPackage("run.nativeaot.linux-x64/3.0", "expression", "Apache-2.0");
        AddPackage("run/2.0", "file", "terms.txt");
        Write("run/2.0/terms.txt", "Own terms");
        Write("run/2.0/THIRD-PARTY-NOTICES.TXT", "Further notices");
        Write("deps", """
            { "runtimeTarget": { "name": "net/linux-x64" }, "libraries": { "ha/1": { "type": "project" },
              "Lib/1.0": { "type": "package" }, "runtimepack.Run/2.0": { "type": "runtimepack" } } }
            """);
        Write("front", $$"""
            { "packageFolders": { "{{_root}}": { } }, "project": { "frameworks": { "net": {
              "downloadDependencies": [{ "name": "Run.NativeAOT.linux-x64", "version": "[3.0, 3.0]" }] } } } }
            """);
        using var process = Process.Start(new ProcessStartInfo($"{SourceTree.Root}/deploy/sbom", "1 deps front .")
        {
            WorkingDirectory = _root.FullName, RedirectStandardError = true,
        })!;
        var error = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, error);
    }

    private void AddPackage(string directory, string type, string license) => File.WriteAllText(
        $"{_root.CreateSubdirectory(directory)}/a.nuspec",
        $"<package xmlns='urn:x'><metadata><copyright>Example</copyright><license type='{type}'>{license}</license></metadata></package>");

    private void Write(string name, string text) => File.WriteAllText($"{_root}/{name}", text);
}
