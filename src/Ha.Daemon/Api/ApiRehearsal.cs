using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles /v1/rehearsal: runs a failure simulation of the current configuration in a separate, low-priority
/// process. Only one runs at a time, and the last report is kept.</summary>
internal sealed class ApiRehearsal(INodeGateway node, ApiChanges changes)
{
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
        string[] words = ["rehearse", file, "--json", "--from-cluster", "--socket", socket, "--runs", runs.ToString(CultureInfo.InvariantCulture)];
        using var limit = new CancellationTokenSource(s_timeout);
        try
        {
            var (code, json, error) = await BackgroundProcess.Run(words, input: null, limit.Token);
            return code == ExitCode.Ok && json.Length > 0
                ? (JsonSerializer.Deserialize(json, ReplyJson.Default.RehearsalReply), "")
                : (null, ErrorMessageOf(json, error, code));
        }
        catch (OperationCanceledException)
        {
            return (null, $"the failure simulation ('ha rehearse') did not finish within {s_timeout.TotalMinutes:0} minutes");
        }
    }

    private static string ErrorMessageOf(string output, string error, int code) =>
        output.StartsWith('{') && JsonSerializer.Deserialize(output, ReplyJson.Default.ErrorReply) is { Text: var text }
            ? text
            : error.Trim() is { Length: > 0 } lines ? lines.Split('\n')[0]
            : string.Create(CultureInfo.InvariantCulture, $"the failure simulation ('ha rehearse') exited with status {code}");
}
