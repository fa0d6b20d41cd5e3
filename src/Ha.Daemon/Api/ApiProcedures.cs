using System.Text.Json;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Health;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles /v1/procedures, which lists, starts, cancels and continues procedures.</summary>
internal sealed class ApiProcedures(INodeGateway node, ApiChanges changes, PlanCache plans)
{
    // A request is decided again if the driver changed the record first, or if a new epoch is forming.
    private const int MaxAttempts = 20;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    public Task List(HttpContext context) => ApiServer.Write(
        context,
        new ProceduresReply(
            ProcedureRules.Of(node.View.Cib).ConvertAll(one => ProcedureRules.ReplyOf(node.View.Cib, one)),
            node.View.IsActive),
        ReplyJson.Default.ProceduresReply);

    public Task Request(HttpContext context) => ApiBodies.WithBody(context, ApiLimits.MaxShortBodyBytes, Request);

    private static ProcedureRequest? Read(byte[] body)
    {
        try
        {
            return JsonSerializer.Deserialize(body, ReplyJson.Default.ProcedureRequest);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private static Task Refuse(HttpContext context, int code, string text) => ApiServer.Refuse(
        context,
        code switch
        {
            ExitCode.Usage or ExitCode.BadData => StatusCodes.Status400BadRequest,
            ExitCode.NoSuchObject => StatusCodes.Status404NotFound,
            _ => StatusCodes.Status409Conflict,
        },
        code, text);

    private async Task Request(HttpContext context, byte[] body)
    {
        if (Read(body) is not { Action: not null, Key: not null } request)
        {
            await Refuse(context, ExitCode.BadData, "The body must be a JSON object such as {\"action\":\"start\",\"key\":\"db-restart/db\"}, with only the fields that openapi.json lists.");
            return;
        }

        if (await changes.IsRefused(context, request.DryRun ? AccessRole.Viewer : AccessRole.Admin))
        {
            return;
        }

        for (var attempt = 1; !await TryAnswer(context, request, mayRepeat: attempt < MaxAttempts); attempt++)
        {
            await Task.Delay(s_pause, TimeProvider.System, context.RequestAborted);
        }
    }

    private async Task<bool> TryAnswer(HttpContext context, ProcedureRequest request, bool mayRepeat)
    {
        var (view, now, user) = (node.View, changes.Now, ApiServer.AccountOf(context));
        if (mayRepeat && view.Epoch is EpochState.Inactive { IsQuorate: true })
        {
            return false;
        }

        var zone = request.At is null ? TimeZoneInfo.Utc : ClusterTimeZone.ReadHostZone();
        if (ScheduledProcedure.WithDelay(request, TimeProvider.System.GetUtcNow(), zone) is not { } timed)
        {
            await Refuse(context, ExitCode.Usage, $"'{UserText.Printable(request.At!)}' is not a time. Use a form such as {TimeText.FutureForms}.");
            return true;
        }

        var process = ApiServer.PeerOf(context) is { ProcessId: > 0 and var id } ? $"{id}" : "";
        var requester = new Requester(user, process, HostBoot.CurrentName);
        var decision = ProcedureRequestRules.Decide(
            new HealthInput(view, plans.Of(view, now), now, node.Local), timed, requester);
        if (decision.Procedure is not { } procedure)
        {
            await Refuse(context, decision.Code, decision.Text);
            return true;
        }

        var change = view.IsRestricted ? WitnessPatch.Forward(request, procedure, requester)
            : procedure.Store(view.Cib.Configuration) with { Reason = request.Reason ?? "" };
        var reply = request.DryRun ? null : (await changes.Commit(context, change, Consents.SideEffects)).Reply;
        if (reply is { Outcome: "fail" } && mayRepeat)
        {
            return false;
        }

        bool IsAnswered(Cib cib) => WitnessPatch.IsAnswered(view.Cib, cib, request, procedure);
        if (view.IsRestricted && reply is { Outcome: "ok" } && !await Reaches(IsAnswered, context.RequestAborted))
        {
            await Refuse(context, ExitCode.TimedOut, "The other nodes did not act on this witness's request in time. Run 'ha procedures list' to check.");
            return true;
        }

        var answer = new ProcedureAnswer(
            ProcedureRules.ReplyOf(view.Cib, procedure), decision.Text, decision.Warning, decision.NeedsYes,
            reply is null ? null : reply with { Text = decision.Text });
        await (reply is { Outcome: not "ok" }
            ? Refuse(context, reply.Outcome == "unknown" ? ExitCode.TimedOut : ExitCode.Failed, reply.Text)
            : ApiServer.Write(context, answer, ReplyJson.Default.ProcedureAnswer));
        return true;
    }

    private async Task<bool> Reaches(Func<Cib, bool> state, CancellationToken cancel)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (!state(node.View.Cib) && TimeProvider.System.GetElapsedTime(began) < ApiLimits.ChangeDeadline)
        {
            await Task.Delay(s_pause, TimeProvider.System, cancel);
        }

        return state(node.View.Cib);
    }
}
