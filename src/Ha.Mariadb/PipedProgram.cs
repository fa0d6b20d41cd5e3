using System.Diagnostics;
using System.Globalization;
using System.Text;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>A program of the server's account that reads or writes much: its data go through a pipe, and are kept
/// nowhere.</summary>
internal sealed class PipedProgram : IDisposable
{
    // Of what it says the end tells why it failed.
    private const int KeptLetters = 4000;

    // This program is spared when memory runs out; what it starts is not.
    private const string Script = "echo 0 > /proc/self/oom_score_adj; exec \"$@\"";

    private readonly Process _process;
    private readonly StringBuilder _said = new();
    private readonly Task _listening;

    private PipedProgram(Process process)
    {
        _process = process;
        _listening = Task.Run(Listen);
    }

    /// <summary>What it reads.</summary>
    public Stream Input => _process.StandardInput.BaseStream;

    /// <summary>What it writes.</summary>
    public Stream Output => _process.StandardOutput.BaseStream;

    /// <summary>Starts it.</summary>
    /// <param name="account">As whom.</param>
    /// <param name="words">The program and its arguments.</param>
    public static PipedProgram Start(ServerAccount account, IReadOnlyList<string> words)
    {
        var start = new ProcessStartInfo(
            "/bin/sh",
            [
                "-c", Script, "sh", "/usr/bin/setpriv", $"--reuid={account.Name}",
                string.Create(CultureInfo.InvariantCulture, $"--regid={account.GroupId}"), "--init-groups", "--", .. words,
            ])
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

    /// <summary>Closes its input, waits for its end, and says how it ended; empty where it ended well.</summary>
    public async Task<string> End(CancellationToken cancel)
    {
        try
        {
            _process.StandardInput.Close();
        }
        catch (IOException)
        {
            // It has ended before it had read all.
        }

        await _process.WaitForExitAsync(cancel).ConfigureAwait(false);
        await _listening.ConfigureAwait(false);
        return _process.ExitCode == 0 ? "" : SafeText.Of(LastWords());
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
            // It has ended by itself.
        }

        _process.Dispose();
    }

    private string LastWords()
    {
        var lines = _said.ToString().Split(
            '\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return lines.LastOrDefault(line => line.Contains("error", StringComparison.OrdinalIgnoreCase)
                && !line.EndsWith("Aborting", StringComparison.Ordinal))
            ?? lines.LastOrDefault() ?? $"exit code {_process.ExitCode}";
    }

    private async Task Listen()
    {
        while (await _process.StandardError.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            _said.Append(line).Append('\n');
            _said.Remove(0, Math.Max(0, _said.Length - KeptLetters));
        }
    }
}
