using System.Collections;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Ha.Cli;

/// <summary>Work that keeps all cores busy for a while. The program is made to begin and to answer quickly, and so
/// stays with slower code for long; the runtime takes other settings only when it starts.</summary>
internal static partial class LongWork
{
    private const string Setting = "DOTNET_TC_CallCountingDelayMs";

    /// <summary>Starts this program anew in its own place, with the settings for such work: same process, same
    /// arguments, same terminal. Comes back when it runs with them already, when it is a part of another program, or
    /// when the system does not let it.</summary>
    public static void Begin()
    {
        if (Environment.GetEnvironmentVariable(Setting) is not null || Environment.ProcessPath is not { } program
            || Assembly.GetEntryAssembly()?.GetName().Name != "ha")
        {
            return;
        }

        string?[] arguments = [.. File.ReadAllText("/proc/self/cmdline").Split('\0')[..^1], null];
        string?[] environment =
        [
            .. Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(pair => $"{pair.Key}={pair.Value}"),
            $"{Setting}=0",
            // In hexadecimal, as the runtime reads them.
            "DOTNET_TC_CallCountThreshold=1E",
            "DOTNET_GCgen0size=8000000",
            null,
        ];
        _ = Execute(program, arguments, environment);
    }

    [LibraryImport("libc", EntryPoint = "execve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Execute(string program, string?[] arguments, string?[] environment);
}
