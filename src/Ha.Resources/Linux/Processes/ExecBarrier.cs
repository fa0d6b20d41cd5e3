using System.Text.RegularExpressions;

namespace Ha.Resources.Linux.Processes;

/// <summary>Holds an agent back until it has been moved into its cgroup. The agent is wrapped in a shell that reads one
/// line from standard input and then execs the agent.</summary>
/// <param name="Path">The shell's path.</param>
/// <param name="Arguments">The shell's arguments.</param>
internal sealed partial record ExecBarrier(string Path, IReadOnlyList<string> Arguments)
{
    /// <summary>The line that releases the barrier. It is written to standard input before the agent's own
    /// input.</summary>
    public const string ReleaseLine = "\n";

    private const string Shell = "/bin/sh";

    private static ReadOnlySpan<byte> NativeProgram => "\u007fELF"u8;

    /// <summary>Returns a barrier for the program, or null if wrapping it in a shell would change the outcome. That is
    /// the case if an environment variable's name is not a valid shell identifier, because the shell would drop it. It
    /// is also the case if the program cannot be executed, because the shell would hide the errno.</summary>
    public static ExecBarrier? For(
        string path, IReadOnlyList<string> arguments, IReadOnlyDictionary<string, string> environment) =>
        environment.Keys.All(name => Variable().IsMatch(name)) && CanRun(path)
            ? new ExecBarrier(Shell, ["sh", "-c", "read -r _ && exec \"$@\"", "sh", path, .. arguments.Skip(1)])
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
