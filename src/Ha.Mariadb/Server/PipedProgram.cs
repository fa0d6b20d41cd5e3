using System.Diagnostics;
using System.Text;
using Ha.Databases.Server;
using Ha.Resources.Agents;

namespace Ha.Mariadb.Server;

/// <summary>A child process that runs under the server's account and streams bulk data through pipes, without storing
/// it.</summary>
/// <remarks>Process.RunAsync and its relatives give no access to the streams. KillOnParentExit would have no effect,
/// because the kernel clears that setting when the child changes its user.</remarks>
internal sealed class PipedProgram : IDisposable
{
    // Only the end of stderr is kept, because that is where the cause of a failure appears.
    private const int MaxStderrChars = 4000;

    // Resets the OOM score, so that the child does not inherit the daemon's protection from the OOM killer.
    private const string Script = "echo 0 > /proc/self/oom_score_adj; exec \"$@\"";

    private readonly Process _process;
    private readonly StringBuilder _stderr = new();
    private readonly Task _listening;

    private PipedProgram(Process process)
    {
        _process = process;
        _listening = Task.Run(ReadStderr);
    }

    /// <summary>The child's standard input.</summary>
    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>The child's standard output.</summary>
    public Stream Output => _process.StandardOutput.BaseStream;

    /// <summary>Starts a program under the given account.</summary>
    /// <param name="command">The program's path and its arguments.</param>
    public static PipedProgram Start(ServerAccount account, IReadOnlyList<string> command)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-c", Script, "sh", .. account.CommandPrefix(), .. command])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        start.Environment.Clear();
        foreach (var (name, value) in (ReadOnlySpan<(string, string)>)
            [("PATH", "/sbin:/bin:/usr/sbin:/usr/bin"), ("LC_ALL", "C"), ("HOME", account.Home), ("USER", account.Name)])
        {
            start.Environment[name] = value;
        }

        return new PipedProgram(Process.Start(start)!);
    }

    /// <summary>Closes the child's standard input and waits for it to exit. Returns its error message, or empty if it
    /// succeeded.</summary>
    public async Task<string> WaitForExit(CancellationToken cancel)
    {
        try
        {
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // The child exited before it had read all of its input.
        }

        await _process.WaitForExitAsync(cancel);
        await _listening;
        return _process.ExitCode == 0 ? "" : SafeText.Of(ReadLastError());
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        try
        {
            _process.Kill(entireProcessTree: true);
        }
        catch (InvalidOperationException)
        {
            // The child has already exited.
        }

        _process.Dispose();
    }

    private string ReadLastError()
    {
        var lines = _stderr.ToString().Split(
            '\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return lines.LastOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase)
                && !line.EndsWith("Aborting", StringComparison.Ordinal))
            ?? lines.LastOrDefault() ?? $"exit code {_process.ExitCode}";
    }

    private async Task ReadStderr()
    {
        while (await _process.StandardError.ReadLineAsync() is { } line)
        {
            _stderr.Append(line).Append('\n');
            _stderr.Remove(0, Math.Max(0, _stderr.Length - MaxStderrChars));
        }
    }
}
