using System.Diagnostics;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Runs <c>ha</c> as a low-priority child process, for work that must not slow down the daemon.</summary>
internal static class BackgroundProcess
{
    /// <summary>Tells the child to exit when its standard input ends, so that it cannot outlive the daemon.</summary>
    /// <remarks>KillOnParentExit is a setting of the child's first thread. It is lost if another thread calls execve,
    /// and <c>ha rehearse</c> re-executes itself from a command handler, which can run on any thread.</remarks>
    public const string ExitOnEofVariable = "HA_END_WITH_INPUT";

    /// <summary>Runs the child to its end, or kills it when the token is canceled.</summary>
    /// <param name="input">Its standard input. With null, that stays open for as long as the daemon runs.</param>
    public static async Task<(int Code, string Output, string Error)> Run(
        IEnumerable<string> words, string? input, CancellationToken kill)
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
        if (input is null)
        {
            start.Environment[ExitOnEofVariable] = "1";
        }

        // Process.RunAndCaptureTextAsync neither writes input nor gives the PID of the running child.
        using var process = Process.Start(start)!;
        try
        {
            // The child must not inherit the daemon's protection from the OOM killer.
            _ = KernelFile.TryWrite($"/proc/{process.Id}/oom_score_adj", "0");
            if (input is not null)
            {
                await process.StandardInput.WriteAsync(input);
                process.StandardInput.Close();
            }

            var (output, error) = await process.ReadAllTextAsync(kill);
            await process.WaitForExitAsync(kill);
            return (process.ExitCode, output, error);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            throw;
        }
    }
}
