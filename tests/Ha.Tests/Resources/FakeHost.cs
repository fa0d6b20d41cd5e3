using Ha.Resources.Linux;

namespace Ha.Tests.Resources;

/// <summary>A host whose files, links and program outputs are given by the test.</summary>
internal sealed class FakeHost : IHostReader
{
    public Dictionary<string, string> Files { get; } = [];

    public Dictionary<string, string> Links { get; } = [];

    /// <summary>The output of each command line. Any other command fails.</summary>
    public Dictionary<string, string> Outputs { get; } = [];

    public string Read(string path) => Files.GetValueOrDefault(path) ?? "";

    public IReadOnlyList<string> List(string directory) =>
    [
        .. Files.Keys.Concat(Links.Keys).Where(path => path.StartsWith($"{directory}/", StringComparison.Ordinal))
            .Select(path => path[(directory.Length + 1)..].Split('/')[0]).Distinct().Order(StringComparer.Ordinal),
    ];

    public string Resolve(string path) => Links.GetValueOrDefault(path) ?? path;

    public Task<string?> Query(string program, string[] arguments, CancellationToken cancel) =>
        Task.FromResult(Outputs.GetValueOrDefault($"{program} {string.Join(' ', arguments)}"));
}
