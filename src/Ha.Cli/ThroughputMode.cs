using System.Collections;
using System.Reflection;
using Ha.Resources.Linux;

namespace Ha.Cli;

/// <summary>Tunes the .NET runtime for long CPU-bound work. By default <c>ha</c> is tuned for fast startup and low
/// latency, and delays JIT optimization. The runtime reads these settings only at startup.</summary>
internal static class ThroughputMode
{
    private const string Setting = "DOTNET_TC_CallCountingDelayMs";

    /// <summary>Re-executes this process with the throughput settings, keeping its PID, arguments and terminal. Returns
    /// only if the settings are already active, the code is hosted in another executable, or execve fails.</summary>
    public static void Enter()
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
            // The runtime parses these values as hexadecimal.
            "DOTNET_TC_CallCountThreshold=1E",
            "DOTNET_GCgen0size=8000000",
            null,
        ];
        _ = Libc.execve(program, arguments, environment);
    }
}
