using Ha.Resources.Agents;

namespace Ha.Resources.Linux.Processes;

/// <summary>A shell that holds the read ends of an agent's output pipes, and discards the output if the daemon dies.
/// The agent would otherwise get SIGPIPE at its next line, in the middle of its operation.</summary>
/// <remarks>A file or a journal stream would store output without a limit, and with its secrets. If the agent held the
/// read ends itself, a service that inherits them would block once a pipe is full.</remarks>
internal sealed class OutputKeeper : IDisposable
{
    // Standard input ends only with the daemon. Descriptors 1 and 2 are the read ends.
    private const string Script = "read -r _; cat <&1 >/dev/null & exec cat <&2 >/dev/null";

    private readonly Pipe _daemon = new(0);
    private readonly int _pid;

    /// <summary>Starts the shell. If that fails, the agent runs without it.</summary>
    public OutputKeeper(Pipe output, Pipe errors)
    {
        var error = ChildProcess.Spawn(
            "/bin/sh", ["sh", "-c", Script], new Dictionary<string, string> { ["PATH"] = AgentPaths.SearchPath },
            (_daemon.ReadEnd, output.ReadEnd, errors.ReadEnd), out var pid);
        _pid = error == 0 ? pid : 0;
        _daemon.CloseRead();
    }

    /// <summary>Ends the shell, without waiting for it.</summary>
    public void Dispose()
    {
        if (_pid > 0)
        {
            _ = Libc.kill(_pid, NativeProcess.Kill);
            ChildProcess.ReapLater(_pid);
        }

        _daemon.Close();
    }
}
