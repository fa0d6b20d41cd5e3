using System.Diagnostics;

namespace Ha.Node.Hosting;

/// <summary>This program once more, for work that must not be in a node's way.</summary>
internal static class SideProcess
{
    /// <summary>How it is started with some words; its input and outputs are the caller's.</summary>
    public static ProcessStartInfo Of(IEnumerable<string> words)
    {
        var start = new ProcessStartInfo("/usr/bin/nice", ["-n", "19", Path.Combine(AppContext.BaseDirectory, "ha"), .. words])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        // The other cores are the node's.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "1";
        // What the node's unit sets is for a program that mostly waits.
        start.Environment.Remove("DOTNET_TieredCompilation");
        return start;
    }
}
