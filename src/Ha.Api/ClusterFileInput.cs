using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api;

/// <summary>A configuration file and its conf.d drop-ins, read from disk.</summary>
/// <param name="File">The parsed result; null if the file cannot be read.</param>
/// <param name="Text">The text of the main file.</param>
/// <param name="Error">Why the file cannot be read; empty on success.</param>
internal sealed record ClusterFileInput(ClusterFile? File, string Text, string Error)
{
    /// <summary>The configuration file that commands use if none is named.</summary>
    public const string DefaultPath = "/etc/ha/cluster.conf";

    private const string DropInDirectory = "conf.d";

    /// <summary>Reads a configuration file.</summary>
    /// <param name="path">The file's path, or "-" for standard input, which supports neither drop-ins nor
    /// includes.</param>
    /// <param name="allow">The environment variables that the file may use.</param>
    /// <param name="cluster">The running cluster, whose nodes complete the file; null if there is none.</param>
    /// <param name="committed">See <see cref="AgentValidation.Committed"/>.</param>
    public static ClusterFileInput Read(
        string path, string[]? allow, AgentCatalog agents, ClusterNodes? cluster = null,
        Configuration? committed = null)
    {
        var validation = agents.Validation with { Committed = committed };
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
        {
            return Unreadable($"'{UserText.Printable(path)}' is not a valid file path.");
        }

        var environment = new HoconEnvironment(
            (allow ?? []).SelectMany(names => names.Split(',')).ToHashSet(StringComparer.Ordinal),
            Environment.GetEnvironmentVariable);
        try
        {
            if (path == "-")
            {
                using var input = Console.OpenStandardInput();
                var bytes = ReadBounded(input, "standard input", HoconDocument.MaxBytes);
                return Of([("stdin", bytes)], new NoHoconFiles(), environment, validation, cluster);
            }

            var full = Path.GetFullPath(path);
            if (WithTimeout(full, Directory.Exists))
            {
                return Unreadable($"{path} is a directory. Specify the configuration file in it.");
            }

            var directory = Path.GetDirectoryName(full)!;
            var parts = new List<(string, byte[])> { (Path.GetFileName(full), Bytes(full)) };
            parts.AddRange(WithTimeout(Path.Combine(directory, DropInDirectory), DropIns)
                .Select(item => ($"{DropInDirectory}/{Path.GetFileName(item)}", DropIn(item))));

            var files = new DirectoryHoconFiles(directory);
            var read = Of(parts, files, environment, validation, cluster);
            var open = parts.Select(part => part.Item1).Where(name => IsWorldWritable(Path.Combine(directory, name)))
                .Concat(files.WorldWritable);
            IReadOnlyList<Diagnostic> all = [.. read.File!.Diagnostics, .. open.Select(WorldWritableWarning)];
            return read with { File = read.File with { Diagnostics = all } };
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return Unreadable(NotFound(path));
        }
        catch (UnauthorizedAccessException)
        {
            return Unreadable($"Cannot read {path}: permission denied.");
        }
        catch (IOException e)
        {
            return Unreadable($"Cannot read {path}: {e.Message}");
        }
    }

    /// <summary>Returns the error for a configuration file that does not exist.</summary>
    public static string NotFound(string path) =>
        $"The file {path} does not exist. " + (path.EndsWith(".xml", StringComparison.OrdinalIgnoreCase)
            ? $"To save the running cluster's CIB as XML, run 'ha config export --out {path}'."
            : $"Run 'ha config show --out {path}' to save the running cluster's configuration there, or 'ha init' to create a new configuration file.");

    /// <summary>Returns the content of a file, or null and an error if it cannot be read.</summary>
    public static (byte[]? Bytes, string Error) ReadBytes(string path)
    {
        try
        {
            return path.Length == 0 || path.Contains('\0', StringComparison.Ordinal)
                ? (null, $"'{UserText.Printable(path)}' is not a valid file path.")
                : (Bytes(path), "");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, $"Cannot read {path}: {e.Message}");
        }
    }

    private static ClusterFileInput Of(
        IReadOnlyList<(string File, byte[] Bytes)> parts, IHoconFiles files, HoconEnvironment environment,
        AgentValidation agents, ClusterNodes? cluster) => new(
        ClusterFileReader.Read(parts, files, environment, agents, cluster), BomText.Of(parts[0].Bytes), "");

    private static ClusterFileInput Unreadable(string error) => new(null, "", error);

    // Anyone who can write the configuration controls what runs as root.
    private static bool IsWorldWritable(string path) =>
        FileStat.Of(path) is { Kind: FileKind.File } facts && (facts.Mode & UnixFileMode.OtherWrite) != 0;

    private static Diagnostic WorldWritableWarning(string name) => new(
        Severity.Warning, "HA1108", new Position(name, 1, 1), $"{name} is writable by all users of this host", $"run 'chmod o-w {name}'")
    {
        IsPrivate = true,
    };

    private static string[] DropIns(string directory) => Directory.Exists(directory)
        ? [.. Directory.EnumerateFiles(directory, "*.conf").Order(StringComparer.Ordinal)] : [];

    // Drop-ins must be regular files. The user did not name them explicitly, so a FIFO here is a mistake and would
    // block forever.
    private static byte[] DropIn(string path) =>
        RegularFile.Read(path, HoconDocument.MaxBytes, out var file) is { Length: > 0 } refused
            ? throw new IOException($"its drop-in file {path} {refused}")
            : file!.Bytes;

    // A pipe that the user named explicitly is read without a timeout, because its writer may be slow.
    private static byte[] Bytes(string path) =>
        WithTimeout(path, FileStat.OfTarget) is { Kind: not FileKind.File } ? ReadAll(path) : WithTimeout(
            path, ReadAll);

    private static byte[] ReadAll(string path)
    {
        using var stream = System.IO.File.OpenRead(path);
        return ReadBounded(stream, path, HoconDocument.MaxBytes);
    }

    private static T WithTimeout<T>(string path, Func<string, T> access) =>
        StatWithTimeout.Try(path, () => access(path), out var seen) ? seen : throw new IOException($"{path} {StatWithTimeout.NoAnswer}");

    /// <summary>Reads a stream up to a size limit. Works for devices and pipes, whose length is not known in
    /// advance.</summary>
    /// <exception cref="IOException">The stream is longer than <paramref name="maxBytes"/> bytes.</exception>
    public static byte[] ReadBounded(Stream stream, string name, long maxBytes)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[81_920];
        while (stream.Read(buffer) is > 0 and var read)
        {
            bytes.Write(buffer, 0, read);
            if (bytes.Length > maxBytes)
            {
                throw new IOException($"{name} is larger than the limit of {maxBytes} bytes");
            }
        }

        return bytes.ToArray();
    }
}
