using System.Runtime.InteropServices;
using System.Text;

namespace Ha.Front;

/// <summary>Execs the full <c>ha</c> program, which is installed in the same directory as the front-end
/// executable.</summary>
internal static partial class FullProgram
{
    private const int BrokenPipe = 13;
    private const int CannotStart = 127;

    /// <summary>Returns the name under which this process was invoked. It is read from /proc, because .NET replaces
    /// argv[0] with the executable's path.</summary>
    public static string CalledAs()
    {
        var line = File.ReadAllBytes("/proc/self/cmdline").AsSpan();
        var end = line.IndexOf((byte)0);
        return Path.GetFileName(Encoding.UTF8.GetString(end < 0 ? line : line[..end]));
    }

    /// <summary>Replaces this process with the full program, passing the same name and arguments.</summary>
    /// <returns>Returns only if execv fails, with exit status 127.</returns>
    public static int Exec(string name, string[] args)
    {
        var path = Path.Combine(Path.GetDirectoryName(Environment.ProcessPath) ?? "/", "ha");

        // Reset SIGPIPE to its default. The .NET runtime ignores the signal, and an ignored signal stays ignored across
        // exec.
        _ = Signal(BrokenPipe, 0);
        _ = Execute(path, [name, .. args, null]);
        var reason = Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
        Console.Error.WriteLine($"{name}: Cannot run {path} ({reason}).");
        return CannotStart;
    }

    [LibraryImport("libc", EntryPoint = "execv", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string path, string?[] args);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint Signal(int number, nint handler);
}
