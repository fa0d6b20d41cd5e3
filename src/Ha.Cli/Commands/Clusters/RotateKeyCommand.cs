using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosts;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha cluster rotate-key</c> command. <see cref="KeyRotation"/> does the work.</summary>
internal static class RotateKeyCommand
{
    public static Command Create() => MemberSession.Run(
        new Command("rotate-key", "Replace the cluster key (the shared key that authenticates the nodes) on all nodes, without a restart or an outage"),
        async (session, _) =>
        {
            var answers = await session.Ask(
                new HostRequest(HostRequestKind.RotateKey) { IsDryRun = session.IsDryRun, Name = session.Reason });
            return answers is not [{ State: HostAnswer.Ok }]
                ? session.Call.Fail(
                    ExitCode.Refused,
                    answers[0].Text.Length > 0 ? answers[0].Text
                        : $"{answers[0].Problem()} Some or all nodes may still have the old cluster key. Fix {answers[0].Node} and repeat the command, which also completes an interrupted key rotation.")
                : session.Done(session.IsDryRun
                    ? "Would replace the cluster key on all nodes. Every node is ready for the key rotation."
                    : "Replaced the cluster key on all nodes. Unused join tokens no longer work. "
                        + "Earlier backups contain the old key, so run 'ha backup' again.");
        });
}
