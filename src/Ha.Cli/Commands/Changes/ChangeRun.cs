using System.CommandLine;
using System.Globalization;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Config;
using Ha.Cli.Commands.Queries;
using Ha.Cli.Text;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Commands.Changes;

/// <summary>The common flow of commands that change the cluster: read the CIB, validate names, preview the effect,
/// refuse unrequested disruption, send the change and wait.</summary>
internal static class ChangeRun
{
    private static readonly TimeSpan s_defaultWait = TimeSpan.FromSeconds(60);

    /// <summary>Submits a change, or previews it for --dry-run.</summary>
    /// <param name="parsed">The command line.</param>
    /// <param name="flags">The shared change options.</param>
    /// <param name="cancel">Canceled by Ctrl-C.</param>
    /// <param name="named">The resources that the command names. Others may stop or move only with --allow or --yes.
    /// Null disables this check, for commands that affect a whole node.</param>
    /// <param name="check">Returns an error if the command names a resource or node that is not in the CIB; otherwise
    /// null.</param>
    /// <param name="make">Builds the change from the --reason text and the current time in Unix seconds.</param>
    /// <param name="as">Overrides the global options and output streams; null uses those of the command line.</param>
    /// <param name="mustWait">True to wait until the cluster is idle, regardless of the options.</param>
    /// <returns>The exit code.</returns>
    public static async Task<int> Submit(
        ParseResult parsed, ChangeFlags flags, CancellationToken cancel, IReadOnlyList<string>? named,
        Func<Cib, string?> check, Func<string, long, CibChange> make, Invocation? @as = null, bool mustWait = false)
    {
        if (parsed.InvocationConfiguration is ChangeInterceptor caught)
        {
            caught.Intercept(parsed, flags, named, check, make);
            return ExitCode.Ok;
        }

        var call = @as ?? CommandRoot.InvocationOf(parsed);
        using var client = call.ConnectForChange();
        var (state, cib, error) = await client.ReadCib(cancel);
        if (state is null || cib is null)
        {
            return call.Fail(error!);
        }

        var now = state.Now ?? TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        if (check(cib) is { } nameError)
        {
            return call.Fail(ExitCode.NoSuchObject, nameError);
        }

        var change = ClusterNodes.Complete(cib.Configuration, make(parsed.GetValue(flags.Reason) ?? "", now));
        return await Send(call, client, parsed, flags, state, cib, change, named, now, cancel, mustWait);
    }

    /// <summary>Previews, checks and sends a change that has already been built. A new configuration goes through <see
    /// cref="ConfigurationReview"/>; <c>file</c> is the path that it was read from, if any.</summary>
    public static async Task<int> Send(
        Invocation call, NodeClient client, ParseResult parsed, ChangeFlags flags, CibReply state, Cib cib,
        CibChange change, IReadOnlyList<string>? named, long now, CancellationToken cancel, bool mustWait = false,
        string? file = null)
    {
        change = change is CibChange.SetConfiguration given ? Renames.WithOverrides(cib, given) : change;
        var request = new GuardedChange(
            change, named?.Concat(parsed.GetValue(flags.Allow) ?? []).ToHashSet(StringComparer.Ordinal),
            parsed.GetValue(flags.DryRun), parsed.GetValue(flags.Yes));
        var isConfiguration = change is CibChange.SetConfiguration;
        if (!(isConfiguration && request.IsDryRun) && NoQuorumError(state, change) is { } quorumError)
        {
            return call.Fail(ExitCode.NoQuorum, quorumError);
        }

        if (ProtectedResources.Refusal(cib.Configuration, change, parsed.GetValue(flags.Remove) ?? []) is { } lost)
        {
            return call.Fail(ExitCode.Refused, lost);
        }

        if (Guard(call, state, cib, isConfiguration ? request with { IsDryRun = false } : request, now) is { } refused)
        {
            return refused;
        }

        // Scripts need --yes for other reasons, so that option must not hide these warnings.
        if (request.IsForced && DisruptionPrompt.Warning(cib, change, now) is [_, ..] warning)
        {
            call.Note($"Warning: {warning.TrimEnd()}");
        }

        if (request is { IsForced: false, IsDryRun: false }
            && await DisruptionPrompt.Refusal(call, client, cib, change, now, cancel) is { } refusal)
        {
            return call.Fail(ExitCode.Refused, refusal);
        }

        if (change is CibChange.SetConfiguration set)
        {
            var review = new ConfigurationReview(call, request.IsDryRun, request.IsForced, file)
            {
                Removable = parsed.GetValue(flags.Remove) ?? [],
            };
            var (reviewed, code) = await review.Run(client, state, cib, set, now, cancel);
            if (reviewed is null)
            {
                return code;
            }

            change = reviewed;
        }

        var sent = await client.Post("v1/change", CibCodec.Encode(change), ReplyJson.Default.ChangeReply, cancel);
        if (sent.Value is not { } reply)
        {
            return call.Fail(sent.Error!);
        }

        if (reply.Outcome != "ok")
        {
            return call.Fail(ExitCodeOfFailure(state, change, reply), reply.Text);
        }

        if (file is not null)
        {
            OutdatedFile.Record(call, file, reply.Revision);
        }

        await WatchdogSuspension.Await(call, client, cib, change, cancel);
        return await Report(
            call, reply, WaitOf(call, parsed, flags, mustWait) + ExtraTime(parsed, flags, cib, change),
            idle => OutcomeView.Failures(change, cib, idle, now), cancel);
    }

    /// <summary>Returns how long a command waits until the cluster is idle, or null if it does not wait.</summary>
    public static TimeSpan? WaitOf(Invocation call, ParseResult parsed, ChangeFlags flags, bool mustWait = false) =>
        mustWait || ((parsed.GetResult(flags.Wait) is not null || call.Interactive) && !parsed.GetValue(flags.NoWait))
            ? Arguments.Duration(parsed.GetValue(flags.Wait)) ?? s_defaultWait : null;

    // A start whose check does not pass takes its whole timeout, and the command should see how that ends. The same
    // holds for watchdog fencing, which takes the target's promised time.
    private static TimeSpan ExtraTime(ParseResult parsed, ChangeFlags flags, Cib cib, CibChange change)
    {
        var checks = CheckAttributes.Of((change as CibChange.SetConfiguration)?.Configuration ?? cib.Configuration);
        var promise = change is CibChange.RequestFencing { Record.Target: var target }
            ? WatchdogPromise.Of(cib.Status.Find(target)) : null;
        return Arguments.Duration(parsed.GetValue(flags.Wait)) is not null ? TimeSpan.Zero
            : (checks.IsEmpty ? TimeSpan.Zero : s_defaultWait * 4) + promise.GetValueOrDefault();
    }

    private static int ExitCodeOfFailure(CibReply state, CibChange change, ChangeReply reply) => change switch
    {
        _ when reply.Outcome == "unknown" => ExitCode.TimedOut,
        CibChange.ConfirmOff => ExitCode.Refused,
        _ when !state.Active => state.Quorate ? ExitCode.NoCoordinator : ExitCode.NoQuorum,
        CibChange.SetConfiguration { ExpectedRevision: { } seen } when seen != reply.Revision => ExitCode.RevisionMoved,
        _ => ExitCode.Failed,
    };

    // Returns the exit code if the command ends here, with a refusal or a dry run; otherwise null.
    private static int? Guard(Invocation call, CibReply state, Cib cib, GuardedChange request, long now)
    {
        if (request.Change is CibChange.SetConfiguration set
            && call.Root.Agents.Validation.Parameters.Refusal(cib.Configuration, set) is { } mistake)
        {
            return call.Fail(ExitCode.BadConfiguration, mistake);
        }

        switch (ChangeGuard.Check(cib, state.Active, request, now))
        {
            case GuardVerdict.Invalid invalid:
                return call.Fail(ExitCodeOfInvalid(cib, request.Change), invalid.Reason);
            case GuardVerdict.DryRun dryRun:
                call.Print(dryRun.Plan, ReplyJson.Default.PlanReply, PreviewText.Of);
                if (dryRun.WhyUnreachable is { } why && !call.Json)
                {
                    call.Note($"Without --yes, the command would be refused. {why}. Adding --yes skips this check, but does not solve the problem.");
                }

                return ExitCode.Ok;
            case GuardVerdict.Disturbs { Resources: var disturbed }:
                return call.Fail(
                    ExitCode.Refused,
                    DisruptionPrompt.Warning(cib, request.Change, now)
                    + $"This command would also stop or move {string.Join(", ", disturbed.Select(id => WithSourceLocation(cib, id)))}. "
                    + $"Nothing was changed. Use --dry-run to see the effects. To proceed, add --allow {string.Join(' ', disturbed)}, or --yes.");
            case GuardVerdict.Unreachable unreachable:
                return call.Fail(
                    ExitCode.CannotBeReached, $"{unreachable.Reason.TrimEnd('.')}. {DisruptionPrompt.Warning(cib, request.Change, now)}Nothing was changed. "
                    + "Remove the cause first. With --yes, the command is submitted anyway, but the cause remains."
                    + (request.Change is CibChange.RequestMove ? " The cluster drops a move that it cannot carry out, and does not retry it later." : ""));
            default:
                return null;
        }
    }

    /// <summary>Prints the outcome and, if requested, waits until the cluster is idle. In JSON mode, one object is
    /// printed at the end. In text mode, the commit is reported before the wait begins.</summary>
    public static async Task<int> Report(
        Invocation call, ChangeReply reply, TimeSpan? wait,
        Func<Cib, IReadOnlyList<FailedResourceReply>> failuresIn, CancellationToken cancel)
    {
        if (!call.Json && !call.Quiet)
        {
            call.Out.WriteLine(PlainText.Line(reply.Text)
                + (call.Verbose ? $" (membership epoch {reply.Epoch}, entry {reply.Index} in the cluster's log of changes)" : ""));
        }

        using var client = call.ConnectForWait();
        var (idle, error) = wait is { } limit ? await IdleWait.Run(client, reply.Index, limit, cancel) : (null, null);
        reply = reply with { Settled = wait is null ? null : error is null };
        if (idle is not null && failuresIn(idle) is [var first, ..] failures)
        {
            reply = reply with { Failed = failures };

            // Resources that only followed a failed one are left out of the text.
            var shown = failures.Where(one => one == first || one.Cause != Cause.None
                || FailCounts.Of(idle).All(count => count.Resource != first.Resource));
            error = new ErrorReply
            {
                Code = ExitCode.NotAchieved,
                Text = $"The change was accepted, but {string.Join("; ", shown.Select(one => one.Text.TrimEnd('.')))}. Run 'ha why {first.Resource}' for details."
                    + (await LogsCommand.LastOutput(call, [first.Resource], cancel)).TrimEnd(),
            };
        }

        if (call.Json)
        {
            call.Print(reply, ReplyJson.Default.ChangeReply, _ => "");
            return error?.Code ?? ExitCode.Ok;
        }

        if (wait is not null && error is null)
        {
            call.Note("The cluster has finished all actions.");
        }

        return error is null ? ExitCode.Ok : call.Fail(error);
    }

    private static int ExitCodeOfInvalid(Cib cib, CibChange change) => change switch
    {
        CibChange.SetConfiguration { ExpectedRevision: { } expected } when expected != cib.Revision =>
            ExitCode.RevisionMoved,
        CibChange.ConfirmOff or CibChange.SetConfiguration => ExitCode.Refused,
        _ => ExitCode.Failed,
    };

    private static string? NoQuorumError(CibReply state, CibChange change) =>
        state.Active || state.Quorate || change is CibChange.ConfirmOff
            ? null
            : $"{state.Node} cannot accept changes: {state.Reason.TrimEnd('.')}. Run 'ha status' on each node to see which nodes it can reach.";

    private static string WithSourceLocation(Cib cib, string id)
    {
        var origin = NameLookup.AllResources(cib.Configuration).FirstOrDefault(resource => resource.Id == id)?.Origin;
        return origin is { File.Length: > 0 } ? $"{id} (defined at {origin})" : id;
    }
}
