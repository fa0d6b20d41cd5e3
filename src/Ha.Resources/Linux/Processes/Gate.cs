using System.Text.RegularExpressions;

namespace Ha.Resources.Linux.Processes;

/// <summary>Where an agent waits until its control group is there: a shell that reads a line and becomes the agent.
/// </summary>
/// <param name="Path">The shell.</param>
/// <param name="Arguments">What it is told.</param>
internal sealed partial record Gate(string Path, IReadOnlyList<string> Arguments)
{
    /// <summary>What opens it, on the agent's standard input; the agent's own input comes after it.</summary>
    public const string Word = "\n";

    private const string Shell = "/bin/sh";

    private static ReadOnlySpan<byte> NativeProgram => "\u007fELF"u8;

    /// <summary>The gate before a program; null where the program would not get through as it is, and begins without
    /// one: a shell hands on no variable whose name it could not have, and says nothing of why a program cannot be run.
    /// </summary>
    public static Gate? For(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment) =>
        environment.Keys.All(name => Variable().IsMatch(name)) && CanRun(path)
            ? new Gate(Shell, ["sh", "-c", "read -r _ && exec \"$@\"", "sh", path, .. arguments.Skip(1)])
            : null;

    private static bool CanRun(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            Span<byte> begin = stackalloc byte[256];
            begin = begin[..file.ReadAtLeast(begin, begin.Length, throwOnEndOfStream: false)];
            if (!begin.StartsWith("#!"u8))
            {
                return begin.StartsWith(NativeProgram);
            }

            var line = System.Text.Encoding.UTF8.GetString(begin[2..]).Split('\n')[0].Trim();
            return File.Exists(line.Split([' ', '\t'])[0]);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*$")]
    private static partial Regex Variable();
}
