using System.CommandLine;
using Ha.Actors.Membership;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli;
using Ha.Engine;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Node.Hosting;
using Ha.Node.Settings;

namespace Ha.Node.Commands;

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

    public Invocation Call => call;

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

    /// <summary>Adds the shared options to a command, and makes it run <paramref name="work"/> in a session.</summary>
    public static Command Run(Command command, Func<MemberSession, ParseResult, Task<int>> work, bool isChange = true)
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
            var (code, settings, list) = ClusterCommands.ReadCluster(call, parsed.GetValue(config));
            if (settings is null || list is null)
            {
                return code;
            }

            using var client = call.ConnectForChange();
            var session = new MemberSession(call, settings, client, list, cancel)
            {
                IsDryRun = isChange && parsed.GetValue(dryRun),
                Reason = (isChange ? parsed.GetValue(reason) : null) ?? "",
            };
            return await session.Refresh() ? await work(session, parsed) : call.Fail(session._error!);
        });
        return command;
    }

    /// <summary>Commits the decided change, or only checks it for --dry-run.</summary>
    /// <returns>The exit code. An error has been printed.</returns>
    public async Task<int> Commit(Func<MemberDecision> decide)
    {
        for (var attempt = 1; ; attempt++)
        {
            if (!IsActive)
            {
                return call.Fail(
                    ExitCode.NoQuorum, "This node has no quorum, so it cannot change the members. Check ha status. "
                        + "If most nodes are permanently lost, see ha cluster recover --help.");
            }

            var decision = decide();
            if (decision.Change is not { } change)
            {
                return call.Fail(ExitCode.Refused, decision.Refusal);
            }

            if (IsDryRun)
            {
                return ExitCode.Ok;
            }

            var sent = await client.Post("v1/change", CibCodec.Encode(change), ReplyJson.Default.ChangeReply, cancel);
            if (sent.Value is not { } reply || !await Refresh())
            {
                return call.Fail(sent.Error ?? _error!);
            }

            if (reply.Outcome == "ok")
            {
                return ExitCode.Ok;
            }

            // A change that no longer applies lost against a concurrent one.
            if (reply.Outcome != "fail" || attempt == MaxAttempts
                || !await WaitUntil(() => CibChanges.Apply(Cib, change).IsRefused, polls: 10))
            {
                return call.Fail(reply.Outcome == "unknown" ? ExitCode.TimedOut : ExitCode.Failed, reply.Text);
            }
        }
    }

    /// <summary>Reads the daemon's state until the condition holds. Returns false after a timeout.</summary>
    public async Task<bool> WaitUntil(Func<bool> isReached, int polls = MaxPolls)
    {
        using var timer = new PeriodicTimer(s_interval);
        for (var poll = 0; poll < polls; poll++)
        {
            await timer.WaitForNextTickAsync(cancel);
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
        call.Note(text);
        return ClusterCommands.PrintMembership(call, NodeList, []);
    }

    public int UnknownNode(string name) => call.Fail(
        ExitCode.NoSuchObject,
        $"there is no node '{name}'; there are {string.Join(", ", Members.Members.Select(member => member.Name))}");

    private async Task<bool> Refresh()
    {
        (var state, var cib, _error) = await client.ReadCib(cancel);
        (Cib, IsActive) = (cib ?? Cib, state is { Active: true });
        return cib is not null;
    }
}
