using System.Text.Json;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Procedures;

/// <summary>Requests a procedure from the daemon, and follows its progress. It decides nothing.</summary>
internal sealed class ProcedureClient(Invocation call, CancellationToken cancel)
{
    private const string Route = "v1/procedures";

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(200);

    // Enough for a restart of the daemon, or for the fencing of another node.
    private static readonly TimeSpan s_outageLimit = TimeSpan.FromMinutes(3);

    private string _shown = "";

    /// <summary>True if Ctrl-C or SIGTERM cancels the procedure. A hangup never does.</summary>
    public bool CancelsOnInterrupt { get; init; }

    public static int? SecondsOf(TimeSpan? time) => time is { } one ? (int)Math.Ceiling(one.TotalSeconds) : null;

    public async Task<ApiResult<ProceduresReply>> List()
    {
        using var client = call.Connect();
        return await client.Get(Route, ReplyJson.Default.ProceduresReply, CancellationToken.None);
    }

    /// <summary>Sends a request. Ctrl-C does not abandon it, because its outcome would then be unknown.</summary>
    public async Task<ApiResult<ProcedureAnswer>> Send(ProcedureRequest request)
    {
        using var client = call.ConnectForChange();
        var sent = await client.Post(
            Route, JsonSerializer.SerializeToUtf8Bytes(request, ReplyJson.Default.ProcedureRequest),
            ReplyJson.Default.ProcedureAnswer, CancellationToken.None);
        return sent.Error is { Code: ExitCode.NoSuchObject } && (await List()).Error is { Code: ExitCode.NoSuchObject }
            ? new(null, Error(ExitCode.Failed, "The running ha daemon is older than this command. Run 'systemctl restart ha', which keeps the resources running."))
            : sent;
    }

    /// <summary>Sends a request again while the daemon is restarting or has no quorum.</summary>
    public async Task<ApiResult<ProcedureAnswer>> SendPatiently(ProcedureRequest request)
    {
        for (var began = TimeProvider.System.GetTimestamp(); ; await Pause())
        {
            var sent = await Send(request);
            if (sent.Error is not { Code: ExitCode.Unreachable or ExitCode.NoQuorum or ExitCode.TimedOut }
                || TimeProvider.System.GetElapsedTime(began) > s_outageLimit)
            {
                return sent;
            }
        }
    }

    /// <summary>Cancels a procedure, and waits until it has been undone.</summary>
    public async Task<ApiResult<ProcedureAnswer>> Cancel(string key, bool isDryRun = false, string? reason = null)
    {
        var sent = await Send(new ProcedureRequest(ProcedureRequest.Cancel, key, isDryRun, Reason: reason));
        if (isDryRun || sent.Value is not { } answer)
        {
            return sent;
        }

        _shown = answer.Procedure.Text;
        var end = await Follow(answer.Procedure, one => one.State == ProcedureStates.Canceled);
        return new(end.Value is null ? null : answer with { Procedure = end.Value }, end.Error);
    }

    /// <summary>Prints the progress until the procedure has succeeded, has stopped this daemon, or meets a
    /// condition. Any other end is an error.</summary>
    public async Task<ApiResult<ProcedureReply>> Follow(ProcedureReply last, Func<ProcedureReply, bool>? until = null)
    {
        var time = TimeProvider.System;
        for (var seenAt = time.GetTimestamp(); !cancel.IsCancellationRequested;)
        {
            if (last.Code == ExitCode.Ok || until?.Invoke(last) == true)
            {
                return new(last, null);
            }

            if (last.Code is { } code)
            {
                return new(null, Error(code, last.Text));
            }

            Show(last);
            await Pause();
            var (list, error) = await List();
            if (error is { Code: ExitCode.Unreachable }
                && last.Phase is ClusterStop.StopDaemons or ClusterLeave.StopDaemon)
            {
                return new(last, null);
            }

            seenAt = list is { Quorate: true } ? time.GetTimestamp() : seenAt;
            var current = list?.Procedures.FirstOrDefault(one => one.Key == last.Key);
            if (list is { Quorate: true } && current?.Id != last.Id)
            {
                return new(null, Error(ExitCode.Failed, $"The result of {last.Key} is unknown, because its record was replaced or removed. Run 'ha events'."));
            }

            last = current?.Id == last.Id ? current : last;
            if (time.GetElapsedTime(seenAt) > s_outageLimit)
            {
                return new(null, Error(error?.Code ?? ExitCode.NoQuorum, $"{error?.Text ?? "This node has no quorum."} {Continues(last.Key)}"));
            }
        }

        return new(null, await Interrupted(last.Key));
    }

    /// <summary>Prints the current step, unless it was the last one printed.</summary>
    public void Show(ProcedureReply procedure)
    {
        if (_shown != procedure.Text)
        {
            call.Note(_shown = procedure.Text);
        }
    }

    /// <summary>Returns the sentences that say how to follow a procedure later.</summary>
    public static string Continues(string key) =>
        $"The cluster continues with {key}. To follow it, run 'ha procedures wait {key}'.";

    private async Task<ErrorReply> Interrupted(string key)
    {
        var canceled = CancelsOnInterrupt && !Interruption.IsHangUp
            ? (await Send(new ProcedureRequest(ProcedureRequest.Cancel, key))).Value : null;
        return canceled is null
            ? Error(ExitCode.TimedOut, Continues(key)) : Error(ExitCode.Failed, $"Canceled. {canceled.Text}");
    }

    private static Task Pause() => Task.Delay(s_interval, TimeProvider.System);

    private static ErrorReply Error(int code, string text) => new() { Code = code, Text = text };
}
