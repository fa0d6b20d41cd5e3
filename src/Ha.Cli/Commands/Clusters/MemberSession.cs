using System.CommandLine;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Access;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Health.Records;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>One run of a command that reads or changes the member list. It keeps the daemon's latest state, and decides
/// a request again if another change was committed first.</summary>
internal sealed class MemberSession(
    Invocation call, NodeSettings settings, NodeClient client, NodeList file, CancellationToken cancel)
{
    private const int MaxAttempts = 10;

    // Poll for 20 s; the cluster normally needs a few commits.
    private const int MaxPolls = 200;
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);

    private ErrorReply? _error;
    private bool _wasQuorate;

    public Invocation Call => call;

    public CancellationToken Cancel => cancel;

    /// <summary>This host's nodes.conf; empty with corosync.</summary>
    public NodeList File => file;

    public NodeSettings Settings => settings;

    public bool IsDryRun { get; private init; }

    public string Reason { get; private init; } = "";

    public Cib Cib { get; private set; } = Cib.Empty;

    /// <summary>True if the daemon is in an active epoch, and so can commit.</summary>
    public bool IsActive { get; private set; }

    /// <summary>The committed list, or nodes.conf until one is committed.</summary>
    public MemberList Members => MemberList.Of(Cib.Configuration) ?? file.ToMembers();

    /// <summary><see cref="Members"/> with the engine's settings.</summary>
    public NodeList NodeList => file.With(Members);

    /// <summary>The nodes whose daemon has joined the epoch.</summary>
    public ValueList<string> Present => Cib.Status.Nodes
        .Where(node => node is { IsMember: true, IsProcessUp: true }).Select(node => node.Name).ToValueList();

    /// <summary>Adds the shared options to a command, and makes it run its work in a session.</summary>
    /// <param name="command">The command.</param>
    /// <param name="work">Runs the command and returns its exit code.</param>
    /// <param name="isChange">False for a command without --dry-run and --reason.</param>
    /// <param name="allowsCorosync">True if the command also works with corosync.</param>
    /// <param name="needsDaemon">False to run the work, without quorum, even if the daemon is stopped.</param>
    public static Command Run(
        Command command, Func<MemberSession, ParseResult, Task<int>> work, bool isChange = true,
        bool allowsCorosync = false, bool needsDaemon = true)
    {
        var (config, dryRun, reason) = (ClusterCommands.Config(), Arguments.DryRun(), Arguments.Reason());
        command.Add(config);
        if (isChange)
        {
            command.Add(dryRun);
            command.Add(reason);
        }

        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings, list) = ClusterCommands.ReadCluster(call, parsed.GetValue(config), allowsCorosync);
            if (settings is null || list is null)
            {
                return code;
            }

            using var client = call.ConnectForChange();
            var session = new MemberSession(call, settings, client, list, cancel)
            {
                IsDryRun = isChange && parsed.GetValue(dryRun),
                Reason = ((isChange ? parsed.GetValue(reason) : null)
                    + (parsed.InvocationConfiguration is RelayedInvocation relayed ? $" (for {relayed.Principal})" : "")).Trim(),
            };
            return await session.Refresh() || (!needsDaemon && session._error!.Code == ExitCode.Unreachable)
                ? await work(session, parsed) : call.Fail(session._error!);
        });
        return command;
    }

    /// <summary>Commits the decided change, or only checks it for --dry-run.</summary>
    /// <returns>The exit code. An error has been printed.</returns>
    public async Task<int> Commit(Func<MemberDecision> decide)
    {
        for (var attempt = 1; ; attempt++)
        {
            // Each membership change, including the previous step of this command, is followed by a short election.
            if (!IsActive && _wasQuorate)
            {
                await WaitUntil(() => IsActive);
            }

            if (!IsActive)
            {
                return Call.Fail(
                    ExitCode.NoQuorum, "This node has no quorum, so it cannot change the cluster. Check 'ha status'. "
                        + "If most nodes are permanently lost, see 'ha cluster recover --help'.");
            }

            var decision = decide();
            if (decision.Change is not { } change)
            {
                return Call.Fail(ExitCode.Refused, decision.Refusal);
            }

            if (IsDryRun)
            {
                return ExitCode.Ok;
            }

            var sent = await client.Submit(change, Cancel);
            if (sent.Value is not { } reply || !await Refresh())
            {
                return Call.Fail(sent.Error ?? _error!);
            }

            if (reply.Outcome == "ok")
            {
                return ExitCode.Ok;
            }

            // A change that no longer applies lost against a concurrent one.
            if (reply.Outcome != "fail" || attempt == MaxAttempts
                || !await WaitUntil(() => CibChanges.Apply(Cib, change).IsRefused, TimeSpan.FromSeconds(1)))
            {
                return Call.Fail(reply.Outcome == "unknown" ? ExitCode.TimedOut : ExitCode.Failed, reply.Text);
            }
        }
    }

    /// <summary>Reads the daemon's state until the condition holds. Returns false after a timeout.</summary>
    public async Task<bool> WaitUntil(Func<bool> isReached, TimeSpan? timeout = null)
    {
        using var timer = new PeriodicTimer(s_interval);
        for (var poll = 0; poll < (timeout / s_interval ?? MaxPolls); poll++)
        {
            await timer.WaitForNextTickAsync(Cancel);
            if (await Refresh() && isReached())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Prints the outcome of a successful command.</summary>
    public int Done(string text)
    {
        Call.Note(IsDryRun ? $"{text} Nothing was changed." : text);
        return ClusterCommands.PrintMembership(Call, NodeList, [], !IsDryRun);
    }

    /// <summary>Sends a request to hosts through the daemon. Its error is returned as this node's answer.</summary>
    public async Task<IReadOnlyList<HostAnswer>> Ask(HostRequest request)
    {
        var (answers, error) = await HostRequests.Send(Call, request, Cancel);
        return answers ?? [new HostAnswer(settings.Name, HostAnswer.Failed, error!.Text)];
    }

    public int UnknownNode(string name) => Call.Fail(
        ExitCode.NoSuchObject,
        $"There is no node '{name}'. The nodes are {string.Join(", ", Members.Members.Select(member => member.Name))}.");

    private async Task<bool> Refresh()
    {
        (var state, var cib, _error) = await client.ReadCib(Cancel);
        (Cib, IsActive) = (cib ?? Cib, state is { Active: true });
        _wasQuorate |= state is { Quorate: true };
        return cib is not null;
    }
}
