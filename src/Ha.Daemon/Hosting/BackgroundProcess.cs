using System.Diagnostics;

namespace Ha.Daemon.Hosting;

/// <summary>Starts <c>ha</c> as a low-priority child process, for work that must not slow down the daemon.</summary>
internal static class BackgroundProcess
{
    /// <summary>Returns the start settings for the given arguments: nice 19, with all standard streams
    /// redirected.</summary>
    public static ProcessStartInfo Of(IEnumerable<string> words)
    {
        var start = new ProcessStartInfo("/usr/bin/nice", ["-n", "19", Path.Combine(AppContext.BaseDirectory, "ha"), .. words])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        // Leave the other cores to the daemon.
        start.Environment["DOTNET_PROCESSOR_COUNT"] = "1";
        // The daemon's unit tunes the JIT for a mostly idle process, which does not suit this work.
        start.Environment.Remove("DOTNET_TC_CallCounting");
        return start;
    }
}
