using System.Diagnostics;
using System.Text.Json;
using Ha.Api.Replies;

namespace Ha.Cli.Commands.Procedures;

/// <summary>Runs the current command line again in a session of its own, and in a transient scope if systemd runs, so
/// that neither Ctrl-C nor the end of the login ends it. The environment, the directory and stdin stay the
/// same.</summary>
/// <remarks>The output goes through files, because a write to a closed terminal or pipe would fail.</remarks>
internal sealed class DetachedRun : IDisposable
{
    // systemd-run may expand $NAME in arguments, so they are passed in the environment.
    private const string Variable = "HA_DETACHED_ARGUMENTS";

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private readonly Process _process;
    private readonly StreamReader _output;
    private readonly StreamReader _error;

    public DetachedRun(string name, string[] arguments)
    {
        OutputDirectory = Directory.CreateTempSubdirectory($"{name}-").FullName;
        (_output, _error) = (Create("stdout"), Create("stderr"));
        string[] scope = Directory.Exists("/run/systemd/system")
            ? ["systemd-run", "--scope", "--quiet", "--collect", $"--unit={Path.GetFileName(OutputDirectory)}"] : [];

        // The shell opens the files with O_APPEND, which File.OpenHandle lacks. A script may reopen /dev/stderr.
        var start = new ProcessStartInfo(
            "/bin/sh",
            [
                "-c", "exec \"$@\" >> \"$0/stdout\" 2>> \"$0/stderr\"", OutputDirectory, .. scope,
                Path.Combine(AppContext.BaseDirectory, "ha"),
            ])
        {
            StartDetached = true,
            StandardInputHandle = Console.OpenStandardInputHandle(),
        };
        start.Environment[Variable] = JsonSerializer.Serialize(arguments, ReplyJson.Default.StringArray);
        _process = Process.Start(start)!;
    }

    /// <summary>True in the detached process.</summary>
    public static bool IsThisProcess { get; private set; }

    /// <summary>Holds the output. It is deleted once all of that has been shown.</summary>
    public string OutputDirectory { get; }

    /// <summary>Returns the command line of a detached process, or null. Its children do not inherit it.</summary>
    public static string[]? TakeArguments()
    {
        var text = Environment.GetEnvironmentVariable(Variable);
        Environment.SetEnvironmentVariable(Variable, null);
        IsThisProcess = text is not null;
        return text is null ? null : JsonSerializer.Deserialize(text, ReplyJson.Default.StringArray);
    }

    /// <summary>Copies the output until the process exits, and returns its exit code, or null if canceled.</summary>
    public async Task<int?> Follow(Invocation call, CancellationToken cancel)
    {
        for (; !cancel.IsCancellationRequested; await Task.Delay(s_interval, TimeProvider.System, default))
        {
            var hasExited = _process.HasExited;
            call.Error.Write(await _error.ReadToEndAsync(CancellationToken.None));
            call.Out.Write(await _output.ReadToEndAsync(CancellationToken.None));
            if (hasExited)
            {
                DeleteOutput();
                return _process.ExitCode;
            }
        }

        return null;
    }

    /// <summary>Ends the process.</summary>
    public void Kill()
    {
        _process.Kill();
        DeleteOutput();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _process.Dispose();
        _output.Dispose();
        _error.Dispose();
    }

    // The administrator's command may have emptied /tmp.
    private void DeleteOutput()
    {
        if (Directory.Exists(OutputDirectory))
        {
            Directory.Delete(OutputDirectory, recursive: true);
        }
    }

    private StreamReader Create(string file) => new(new FileStream(
        Path.Combine(OutputDirectory, file), FileMode.OpenOrCreate, FileAccess.Read, FileShare.ReadWrite));
}
