using System.CommandLine;
using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Resources.Agents;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The <c>ha node confirm-host</c> command, which lets a host join that is kept out as a duplicate. It needs
/// no quorum, because all nodes may have moved to other machines.</summary>
internal static class ConfirmHostCommand
{
    public static Command Create()
    {
        var (config, dryRun, yes) = (ClusterCommands.Config(), Arguments.DryRun(), Arguments.Yes());
        var command = new Command("confirm-host", "Confirm that this host replaces the machine that was its node before, and let it join") { config, dryRun, yes };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (code, settings, list) =
                ClusterCommands.ReadCluster(call, parsed.GetValue(config), allowsCorosync: true);
            if (settings is null || list is null)
            {
                return code;
            }

            using var client = call.Connect();
            if ((await client.ReadCib(cancel)).State is { Active: true })
            {
                return ClusterCommands.Unchanged(call, list, $"This host is already the member {settings.Name}.");
            }

            var effect = $"This host joins the cluster as {settings.Name}, and the resources of {settings.Name} start again without fencing. "
                + $"If another host still runs as {settings.Name}, data can be corrupted.";
            if (parsed.GetValue(dryRun))
            {
                return ClusterCommands.Unchanged(call, list, $"Dry run. {effect}");
            }

            if (!parsed.GetValue(yes) && !SetupSteps.IsConfirmed(call, effect))
            {
                return SetupSteps.NotConfirmed(call, effect);
            }

            if (PrivateFile.Write(ThisHost.ConfirmationFile(settings), HostBoot.CurrentName) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"The confirmation cannot be stored: {error}");
            }

            var started = await SetupSteps.StartDaemon(call, parsed.GetValue(config) ?? NodeFile.DefaultPath, cancel);
            call.Note($"This host is confirmed as {settings.Name}. {started} Check with 'ha fence test' that the fence device of {settings.Name} controls this host.");
            return ClusterCommands.PrintMembership(call, list, []);
        });
        return command;
    }
}
