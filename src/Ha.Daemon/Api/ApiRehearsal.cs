using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Events;
using Ha.Daemon.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles /v1/rehearsal: runs a failure simulation of the current configuration in a separate, low-priority
/// process. Only one runs at a time, and the last report is kept.</summary>
internal sealed class ApiRehearsal(INodeGateway node, ApiChanges changes)
{
    /// <summary>The environment variable that the daemon sets when it runs <c>ha rehearse</c> as a child process. The
    /// child then exits when its stdin closes, so it cannot outlive the daemon, even if the daemon crashes.</summary>
    public const string ExitOnEofVariable = "HA_END_WITH_INPUT";

    private const int MaxRuns = 1000;
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(30);

    private readonly Lock _gate = new();
    private RehearsalStateReply _state = new() { Running = false, Revision = 0, Trouble = "" };

    /// <summary>Handles GET: returns the state and report of the last simulation.</summary>
    public Task GetState(HttpContext context)
    {
        lock (_gate)
        {
            return ApiServer.Write(context, _state, ReplyJson.Default.RehearsalStateReply);
        }
    }

    /// <summary>Handles POST with runs=N: starts a simulation unless one is running. Requires the operator role,
    /// because it occupies a CPU for some time.</summary>
    public async Task Start(HttpContext context)
    {
        var query = new ApiQuery(context.Request.Query);
        var runs = query.Number("runs") ?? 300;
        if (query.Error.Length > 0 || runs is < 1 or > MaxRuns)
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.Usage,
                $"The query parameter 'runs' (how many simulations to run) must be a single number from 1 to {MaxRuns}.");
            return;
        }

        if (await changes.IsRefused(context, AccessRole.Operator))
        {
            return;
        }

        var (cib, socket) = (node.View.Cib, ApiServer.SocketOf(context));
        lock (_gate)
        {
            if (!_state.Running)
            {
                _state = new RehearsalStateReply { Running = true, Revision = cib.Revision, Trouble = "" };
                _ = Task.Run(
                    () => Run(ApiClusterFile.TextFor(AccessRole.Viewer, cib), (int)runs, socket),
                    CancellationToken.None);
            }
        }

        await GetState(context);
    }

    private async Task Run(string text, int runs, string socket)
    {
        var directory = Directory.CreateTempSubdirectory("ha-rehearsal-").FullName;
        try
        {
            var file = Path.Combine(directory, "cluster.conf");
            var writeError = PrivateFile.Write(file, text);
            var (report, error) = writeError.Length > 0
                ? (null, writeError) : await Rehearse(file, runs, socket);
            End(report, error);
        }
        catch (Exception e) when (e is Win32Exception or IOException or JsonException)
        {
            End(null, e.Message);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private void End(RehearsalReply? report, string error)
    {
        lock (_gate)
        {
            _state = _state with { Running = false, Trouble = error, Report = report };
        }
    }

    private static async Task<(RehearsalReply? Report, string Trouble)> Rehearse(string file, int runs, string socket)
    {
        var start = BackgroundProcess.Of(["rehearse", file, "--json", "--from-cluster", "--socket", socket, "--runs", runs.ToString(CultureInfo.InvariantCulture)]);
        start.Environment[ExitOnEofVariable] = "1";
        using var process = Process.Start(start)!;
        HistoryProcess.ResetOomScore(process.Id);
        using var limit = new CancellationTokenSource(s_timeout);
        try
        {
            var output = process.StandardOutput.ReadToEndAsync(limit.Token);
            var error = process.StandardError.ReadToEndAsync(limit.Token);
            await process.WaitForExitAsync(limit.Token);
            var json = await output;
            return process.ExitCode == ExitCode.Ok && json.Length > 0
                ? (JsonSerializer.Deserialize(json, ReplyJson.Default.RehearsalReply), "")
                : (null, ErrorMessageOf(json, await error, process.ExitCode));
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            return (null, $"the failure simulation ('ha rehearse') did not finish within {s_timeout.TotalMinutes:0} minutes");
        }
    }

    private static string ErrorMessageOf(string output, string error, int code) =>
        output.StartsWith('{') && JsonSerializer.Deserialize(output, ReplyJson.Default.ErrorReply) is { Text: var text }
            ? text
            : error.Trim() is { Length: > 0 } lines ? lines.Split('\n')[0]
            : string.Create(CultureInfo.InvariantCulture, $"the failure simulation ('ha rehearse') exited with status {code}");
}
