using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Cli.Commands.Config;
using Ha.Cli.Commands.Queries;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli.Commands.Changes;

/// <summary>The common flow of commands that change the cluster: read the CIB, validate names, show what the daemon's
/// gate says, send the change and wait.</summary>
internal static class ChangeRun
{
    private const int MaxAttempts = 5;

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

    /// <summary>Reviews and sends a change that has already been built; <c>file</c> is the path that it was read from,
    /// if any. If the cluster changes after the review, the review is repeated.</summary>
    public static async Task<int> Send(
        Invocation call, NodeClient client, ParseResult parsed, ChangeFlags flags, CibReply state, Cib cib,
        CibChange change, IReadOnlyList<string>? named, long now, CancellationToken cancel, bool mustWait = false,
        string? file = null)
    {
        for (var attempt = 1; ; attempt++)
        {
            var shown = change is not CibChange.SetConfiguration given ? change
                : Renames.WithOverrides(cib, given) with { ExpectedRevision = given.ExpectedRevision ?? cib.Revision };
            var review = new ChangeReview(call, client, cib, state.Node, shown, flags.ConsentsOf(parsed, named), file);
            var (reply, error) = parsed.GetValue(flags.DryRun)
                ? new(null, await review.DryRun(cancel)) : await Commit(review, state, cancel);
            if (error is null)
            {
                return reply is null ? ExitCode.Ok : await Follow(parsed, flags, review, reply, now, mustWait, cancel);
            }

            if (error.Code != ExitCode.RevisionMoved || attempt == MaxAttempts
                || change is CibChange.SetConfiguration { ExpectedRevision: not null }
                || await client.ReadCib(cancel) is not ({ } newState, { } newCib, _))
            {
                return call.Fail(error);
            }

            call.Note("The cluster has changed meanwhile, so the change is checked again.");
            (state, cib) = (newState, newCib);
        }
    }

    private static async Task<ApiResult<ChangeReply>> Commit(
        ChangeReview review, CibReply state, CancellationToken cancel)
    {
        var (consents, refusal) = await review.Approve(cancel);
        var sent = consents is null ? new(null, refusal) : await review.Client.Submit(review.Change, cancel, consents);
        return sent.Value is { Outcome: not "ok" } reply
            ? new(null, new ErrorReply
            {
                Code = reply.Code ?? ExitCodeOfFailure(state, review.Change, reply),
                Text = reply.Text,
            })
            : sent;
    }

    private static async Task<int> Follow(
        ParseResult parsed, ChangeFlags flags, ChangeReview review, ChangeReply reply, long now, bool mustWait,
        CancellationToken cancel)
    {
        var (call, client, cib, _, change, _, file) = review;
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
}
