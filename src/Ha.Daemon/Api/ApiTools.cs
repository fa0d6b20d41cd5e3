using System.Text;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.CrmTools;
using Ha.Api.Gate;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles POST /v1/tool: runs one of the emulated Pacemaker tools that agents call, such as crm_attribute,
/// inside the daemon. The body holds the tool name, the calling resource instance and the arguments, separated by NUL
/// bytes. The response is a line with the exit code and the length of stdout in bytes, then stdout, then
/// stderr.</summary>
internal sealed class ApiTools(INodeGateway node, ApiChanges changes, PendingAttributes pending)
{
    // What ha-front sends in place of the resource instance if the caller is no agent.
    private const string DrbdCaller = "#drbd", PackageCaller = "#package";

    public Task Run(HttpContext context) => ApiBodies.WithBody(context, ApiLimits.MaxToolBytes, Run);

    private async Task Run(HttpContext context, byte[] body)
    {
        if (Encoding.UTF8.GetString(body).Split('\0') is not [var name, var resource, .. var words]
            || !AgentTools.Names.Contains(name))
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.BadData,
                $"This API path runs a Pacemaker tool, but the request body is malformed or names an unsupported tool. The supported tools are {string.Join(", ", AgentTools.Names)}.");
            return;
        }

        var (known, decide) = AgentTools.Find(name);
        if (!ToolOptions.TryParse(words, known, out var options, out var usageError))
        {
            await Respond(context, name, new ToolOutcome.Fail(ExitCode.Usage, usageError));
            return;
        }

        var step = ToolFiles.AreNeeded(name, options) ? null
            : await Decide(context, resource, context => decide(options, context));
        if (step is null or ToolOutcome.Fencing or ToolOutcome.Wait)
        {
            // This call reads files or may block for a long time, so the daemon refuses it. The client (ha-front) then
            // runs the full ha executable, which has the caller's file permissions.
            await ApiServer.Refuse(
                context, StatusCodes.Status409Conflict, ExitCode.BadData, "The API does not run Pacemaker tool commands that read files or can block for a long time. Run the tool on the command line instead.");
            return;
        }

        await Respond(context, name, step);
    }

    private async Task<ToolOutcome> Decide(HttpContext context, string resource, Func<ToolContext, ToolOutcome> decide)
    {
        for (var tries = 1; ; tries++)
        {
            var view = node.View;
            var toolContext = new ToolContext(
                EncodedCibCache.For(ApiServer.RoleOf(context, view.Cib.Configuration), pending.ApplyTo(view.Cib)),
                view.Self,
                view.Epoch is EpochState.Active or EpochState.Inactive { IsQuorate: true },
                resource is "" or DrbdCaller or PackageCaller ? null : resource)
            {
                IsFromDrbd = resource == DrbdCaller,
                IsFromPackage = resource == PackageCaller,
                LastChange = node.LastRevision is { } last
                    ? (last.At.ToUnixTimeSeconds(), Author.Parse(last.Who).Account, last.From) : (0, "", ""),
                Agents = () => BuiltInAgents.Catalog,
                Reachable = view.IsActive ? null : view.LinkMembers,
                Now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds(),
            };
            var isOutdated = !view.IsActive && resource is "" or PackageCaller;
            var step = decide(isOutdated ? AsStatusShows(toolContext, view) : toolContext);
            if (step is ToolOutcome.Dampen dampen)
            {
                step = await Dampen(context, dampen);
            }

            if (step is not ToolOutcome.Change change)
            {
                return step;
            }

            if (changes.Refusal(context, change.All.Max(AccessRoles.RequiredFor)) is { } refusal)
            {
                return new ToolOutcome.Fail(ExitCode.NotPermitted, refusal);
            }

            var (wanted, end) = await CommitAll(context, change, isAgent: toolContext.Resource is not null);
            if (end is not ToolOutcome.Fail || !AgentTools.IsRevisionConflict(wanted, node.View.Cib.Revision)
                || tries == AgentTools.MaxAttempts)
            {
                return end;
            }
        }
    }

    // Administrators and monitoring see what 'ha status' shows. Agents and DRBD's handlers keep the committed state,
    // because they must not react to the short gap between two epochs.
    private ToolContext AsStatusShows(ToolContext context, ReplicaView view)
    {
        var status = context.Cib.Status with { Fencing = [.. HealthRules.FencingOf(view)] };
        var shown = context with
        {
            Cib = context.Cib with { Status = status },
            HasQuorum = HealthRules.IsQuorate(view, node.Local),
        };
        return shown.WithoutEpoch().WithoutOutdatedHistory(node.Local);
    }

    // Returns the first change that fails, or else the last one.
    private async Task<(CibChange Change, ToolOutcome End)> CommitAll(
        HttpContext context, ToolOutcome.Change step, bool isAgent)
    {
        var (principal, cancel) = (ApiServer.PrincipalOf(context), context.RequestAborted);
        if (step.LateRevision is { } revision
            && await changes.Submission.Preview(new(revision, principal, step.Consents), mayAskHosts: true, cancel)
                is var plan
            && (plan.Error ?? ChangeGate.Refusal(plan.Value!.Findings!)) is { } refusal)
        {
            return (revision, ToolOutcome.Fail.Of(refusal));
        }

        foreach (var change in step.All)
        {
            var end = (isAgent ? pending.AnswerAtOnce(change, principal) : null)
                ?? await Commit(change, principal, cancel, step.Consents);
            if (end is ToolOutcome.Fail)
            {
                return (change, end);
            }
        }

        return (step.Wanted, new ToolOutcome.Print(""));
    }

    // Implements attribute dampening: stores the value in a separate attribute that all nodes can see, and copies it to
    // the real attribute when the delay expires.
    private async Task<ToolOutcome> Dampen(HttpContext context, ToolOutcome.Dampen step)
    {
        var pendingName = DampenedValues.Prefix + step.Name;
        var principal = ApiServer.PrincipalOf(context);
        if (changes.Refusal(
            context, AccessRoles.RequiredFor(new CibChange.SetAttribute(step.Node, step.Name, step.Value, false, ""))) is { } refusal)
        {
            return new ToolOutcome.Fail(ExitCode.NotPermitted, refusal);
        }

        var value = step.Value;
        if (step.Seconds <= 0)
        {
            var forgotten = await Set(pendingName, null);
            return forgotten is ToolOutcome.Fail ? forgotten : await Set(step.Name, value);
        }

        // An earlier value that is in effect, but has not been copied yet, must stay in effect during the new delay.
        var status = node.View.Cib.Status;
        if (status.Find(step.Node) is { } state && DampenedValues.IsDue(status, state, step.Name, changes.Now)
            && await Set(step.Name, DampenedValues.Delayed(state, step.Name)?.Value) is ToolOutcome.Fail failed)
        {
            return failed;
        }

        var due = DampenedValues.DueOf(node.View.Cib.Status, step.Name, step.Seconds, changes.Now);
        var entry = DampenedValues.Entry(value, due);
        var kept = await Set(pendingName, entry);
        if (kept is not ToolOutcome.Fail)
        {
            _ = Settle();
        }

        return kept;

        Task<ToolOutcome> Set(string name, string? to) =>
            Commit(
                new CibChange.SetAttribute(step.Node, name, to, IsPermanent: false, CibChange.AgentReason), principal,
                default);

        async Task Settle()
        {
            // The scheduler applies the value at its due time. Copying it any sooner than this could take it out of
            // the group of values that take effect together.
            var wait = TimeSpan.FromSeconds(Math.Max(0, due + DampenedValues.ToleranceSeconds + 1 - changes.Now));
            await Task.Delay(wait, TimeProvider.System);
            if (node.View.Cib.Status.Find(step.Node)?.Attributes.EffectiveValue(pendingName) == entry
                && await Set(step.Name, value) is not ToolOutcome.Fail)
            {
                _ = await Set(pendingName, null);
            }
        }
    }

    private async Task<ToolOutcome> Commit(
        CibChange wanted, string principal, CancellationToken cancel, Consents? consents = null)
    {
        if (pending.ShouldBuffer(wanted))
        {
            pending.Add((CibChange.SetAttribute)wanted, principal);
            return new ToolOutcome.Print("");
        }

        var result = await changes.Submission.Submit(
            new ChangeRequest(wanted, principal, consents ?? Consents.SideEffects) { IsFromTool = true }, cancel);
        switch (result.Outcome)
        {
            case ChangeOutcome.Ok ok:
                // Wait until the change is visible locally, because agents read values back immediately.
                var nextChange = node.NextChange(cancel);
                while (node.View.CommitIndex < ok.Index)
                {
                    await nextChange;
                    nextChange = node.NextChange(cancel);
                }

                return new ToolOutcome.Print("");
            case ChangeOutcome.Fail fail:
                return result.LacksConsent ? ToolOutcome.Fail.Of(result.Refusal!)
                    : new ToolOutcome.Fail(AgentTools.ExitCodeOf(result.Refusal?.Code), fail.Reason);
            default:
                return new ToolOutcome.Fail(ExitCode.TimedOut, "the cluster did not confirm the change in time, so it may or may not take effect");
        }
    }

    private static Task Respond(HttpContext context, string name, ToolOutcome step)
    {
        var (code, output, error) = step switch
        {
            ToolOutcome.Fail fail => (fail.ExitCode, "", $"{name}: {fail.Text}\n"),
            ToolOutcome.Print { Text.Length: > 0 } print => (print.Code, print.Text + "\n", ""),
            _ => (ExitCode.Ok, "", ""),
        };
        return ApiCommands.Send(context, code, output, error);
    }
}
