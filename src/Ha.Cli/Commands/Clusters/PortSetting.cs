using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosts;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster set port</c> command. All engines restart for it, so the nodes lose quorum for a moment.
/// It requires maintenance mode, in which that stops no resource and fences no node.</summary>
internal static class PortSetting
{
    public const string Name = "port";

    private const int MaxPings = 20;

    private static readonly TimeSpan s_pingInterval = TimeSpan.FromSeconds(1);

    public static async Task<int> Set(MemberSession session, string text)
    {
        var call = session.Call;
        if (AddressText.ParsePort(text) is not { } port)
        {
            return call.Fail(ExitCode.Usage, $"The port must be a number from 1 to {ushort.MaxValue}.");
        }

        if (port == session.File.Port)
        {
            return ClusterCommands.Unchanged(call, session.NodeList, $"nodes.conf already has port {port}.");
        }

        if (!session.IsActive)
        {
            return call.Fail(ExitCode.NoQuorum, "This node has no quorum, so it cannot change the port. Check 'ha status'.");
        }

        if (Absent(session) is [_, ..] absent)
        {
            return call.Fail(ExitCode.Refused, $"Nothing was changed, because a node that is offline would keep the old port. Start ha on {string.Join(", ", absent)} first.");
        }

        if (await WhyUnusable(session, port) is { Length: > 0 } problems)
        {
            return call.Fail(ExitCode.Refused, $"Nothing was changed, because the test of port {port} failed. {problems}");
        }

        var works = $"All nodes reach each other on port {port}.";
        if (session.IsDryRun)
        {
            return session.Done($"{works} Changing it requires maintenance mode ('ha pause').");
        }

        // The test took time, so the state is read again.
        return await session.WaitUntil(() => IsPaused(session), s_pingInterval) ? await Switch(session, port)
            : call.Fail(ExitCode.Refused, $"{works} Nothing was changed, because the nodes disconnect briefly, which is safe only in maintenance mode. Run 'ha pause', and repeat the command.");
    }

    private static bool IsPaused(MemberSession session) => HealthRules.IsInMaintenance(session.Cib);

    private static List<string> Names(MemberSession session) => [.. session.Members.Members.Select(one => one.Name)];

    private static List<string> Absent(MemberSession session) => [.. Names(session).Except(session.Present)];

    private static Task<IReadOnlyList<HostAnswer>> Step(MemberSession session, string step, int port) => session.Ask(
        new HostRequest(HostRequestKind.PortStep) { Name = step, Words = [$"{port}"], Nodes = Names(session) });

    private static async Task<string> WhyUnusable(MemberSession session, int port)
    {
        var problems = HostAnswer.Problems(await Step(session, PortChange.Listen, port));
        problems = problems.Length > 0 ? problems : HostAnswer.Problems(await Step(session, PortChange.Reach, port));
        var unreleased = HostAnswer.Problems(await Step(session, PortChange.Release, port));
        return problems.Length > 0 ? problems : unreleased;
    }

    private static async Task<int> Switch(MemberSession session, int port)
    {
        var revision = session.Members.Revision;

        // A node that got the new list from a peer first no longer answers on the old port, which is no failure.
        var unwritten = HostAnswer.Problems(
            (await Step(session, PortChange.Switch, port)).Where(answer => answer.State == HostAnswer.Failed));
        var problems = unwritten.Length > 0 ? unwritten : await AwaitAnswers(session);
        if (problems.Length == 0 && await session.WaitUntil(
            () => session.IsActive && session.Members.Revision > revision && Absent(session).Count == 0))
        {
            return session.Done($"All nodes now use port {port}. Run 'ha resume', and close port {session.File.Port} in the firewall. Take new backups, because the existing ones have the old port.");
        }

        return session.Call.Fail(
            ExitCode.Failed,
            $"Not all nodes have reconnected on port {port}. {problems}".TrimEnd()
            + $" Stay in maintenance mode until 'ha status' shows all nodes as online. If nodes.conf has the old port on a node, set 'port = {port}' there and restart ha.");
    }

    private static async Task<string> AwaitAnswers(MemberSession session)
    {
        var ping = new HostRequest(HostRequestKind.Ping) { Nodes = Names(session) };
        using var timer = new PeriodicTimer(s_pingInterval);
        for (var pings = 1; ; pings++)
        {
            await timer.WaitForNextTickAsync(session.Cancel);
            var problems = HostAnswer.Problems(await session.Ask(ping));
            if (problems.Length == 0 || pings == MaxPings)
            {
                return problems;
            }
        }
    }
}
