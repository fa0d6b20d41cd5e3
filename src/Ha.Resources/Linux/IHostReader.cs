using Ha.Hocon;
using Ha.Resources.Linux.Processes;

namespace Ha.Resources.Linux;

/// <summary>Read-only access to a host, for checks of its configuration. No method throws if a file or a program is
/// missing.</summary>
internal interface IHostReader
{
    /// <summary>Returns the text of a small file; empty if it cannot be read.</summary>
    string Read(string path);

    /// <summary>Returns the names in a directory, sorted; none if it cannot be read.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Returns the final target of a symbolic link, or the path itself if it is not one.</summary>
    string Resolve(string path);

    /// <summary>Runs a system program that changes nothing, and returns its output; null if it fails.</summary>
    Task<string?> Query(string program, string[] arguments, CancellationToken cancel);
}

/// <summary>Reads the host that this process runs on.</summary>
internal sealed class HostReader : IHostReader
{
    private const string SearchPath = "/usr/sbin:/sbin:/usr/bin:/bin";
    private const int MaxBytes = 1 << 20;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(20);

    /// <inheritdoc/>
    public string Read(string path) => path.StartsWith("/proc/", StringComparison.Ordinal) ? KernelFile.Read(path)
        : RegularFile.Read(path, MaxBytes, out var file).Length == 0 ? System.Text.Encoding.UTF8.GetString(file!.Bytes)
        : "";

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory) => OrElse<IReadOnlyList<string>>(
        () => [.. Directory.GetFileSystemEntries(directory).Select(Path.GetFileName).Order(StringComparer.Ordinal)!],
        []);

    /// <inheritdoc/>
    public string Resolve(string path) =>
        OrElse(() => File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path, path);

    /// <inheritdoc/>
    public async Task<string?> Query(string program, string[] arguments, CancellationToken cancel)
    {
        if (SearchPath.Split(':').Select(directory => $"{directory}/{program}").FirstOrDefault(File.Exists)
            is not { } path)
        {
            return null;
        }

        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PATH"] = SearchPath,
            ["LC_ALL"] = "C",
        };
        var end = await ChildProcess.Run(path, [path, .. arguments], environment, "", s_timeout, cancel);
        return end.ExitCode == 0 ? end.Output : null;
    }

    private static T OrElse<T>(Func<T> read, T otherwise)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return otherwise;
        }
    }
}
