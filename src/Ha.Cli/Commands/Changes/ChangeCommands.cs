using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>Commands that change the desired state of resources or the whole cluster: move, start, stop, restart,
/// cleanup, pause and resume.</summary>
internal static class ChangeCommands
{
    public static void AddTo(RootCommand root)
    {
        root.Add(Move());
        root.Add(TargetRole("start", "Enable a resource so that the cluster starts it", "Started"));
        root.Add(TargetRole("stop", "Stop a resource and keep it stopped", "Stopped"));
        root.Add(RestartCommand.Make());
        root.Add(Cleanup());
        root.Add(Pause());
        root.Add(Resume());
    }

    private static Command Move()
    {
        var name = Arguments.Name("resource", "The resource, group or clone to move");
        var to = Arguments.NameOption("--to", "Move the resource to this node (default: another node, chosen by the scheduler)");
        var flags = new ChangeFlags();
        var command = new Command("move", "Move a resource to another node once. No constraint is left behind, so the cluster may move it again later") { name, to };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var resource = parsed.GetRequiredValue(name);
            var node = parsed.GetValue(to);

            // To move the only resource of a promotable clone can only mean a switchover.
            string Meant(Cib cib) => cib.Configuration.Resources.OfType<Clone>()
                .FirstOrDefault(clone => clone.IsPromotable && clone.Child.Id == resource)?.Id ?? resource;
            return ChangeRun.Submit(
                parsed, flags, cancel, named: [resource],
                cib => NameLookup.UnknownResource(cib, resource = Meant(cib))
                    ?? (node is null ? null : NameLookup.UnknownNode(cib, node)),
                (reason, now) => new CibChange.RequestMove(resource, node, reason, now));
        });
        return command;
    }

    private static Command TargetRole(string verb, string text, string role)
    {
        var name = Arguments.Name("resource", "The resource, group or clone");
        var flags = new ChangeFlags();
        var command = new Command(verb, text) { name };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var resource = parsed.GetRequiredValue(name);
            return ChangeRun.Submit(
                parsed, flags, cancel, named: [resource],
                cib => NameLookup.UnknownResource(cib, resource),
                (reason, _) => new CibChange.SetMeta(resource, "target-role", role, reason));
        });
        return command;
    }

    private static Command Cleanup()
    {
        var name = Arguments.Name("resource", "The resource (default: all)");
        name.Arity = ArgumentArity.ZeroOrOne;
        var node = Arguments.NameOption("--node", "Clear only the failures on the given node");
        var flags = new ChangeFlags();
        var command = new Command("cleanup", "Clear a resource's failures and probe it again") { name, node };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var resource = parsed.GetValue(name);
            var on = parsed.GetValue(node);
            if (resource is null && !parsed.GetValue(flags.DryRun)
                && parsed.InvocationConfiguration is not ChangeInterceptor)
            {
                await ProbeNotInstalled(CommandRoot.InvocationOf(parsed), on, cancel);
            }

            var target = (Resource: resource, Error: (string?)null);
            return await ChangeRun.Submit(
                parsed, flags, cancel, named: resource is null ? [] : [resource],
                cib => (target = CleanupTarget.Of(cib, resource, on)).Error,
                (reason, _) => new CibChange.Cleanup(target.Resource, on, reason));
        });
        return command;
    }

    // Errors are left to the cleanup that follows, which fails in the same way.
    private static async Task ProbeNotInstalled(Invocation call, string? node, CancellationToken cancel)
    {
        using var client = call.ConnectForChange();
        var (_, cib, _) = await client.ReadCib(cancel);
        foreach (var change in cib is null ? [] : CleanupTarget.OfNotInstalled(cib, node))
        {
            var sent = await client.Submit(change, cancel);
            if (sent.Value is not { Outcome: "ok" })
            {
                return;
            }

            call.Note($"Probing {change.ResourceId} again on {change.Node}, in case missing software has been installed since the last probe. "
                + "That probe reported that the resource agent, or software that it needs, is not installed.");
        }
    }

    private static Command Pause() => Maintenance(
        "pause", "Enter maintenance mode, in which resources are not started, stopped or monitored", "true");

    private static Command Resume() => Maintenance("resume", "Leave maintenance mode", null);

    // Builds a command that enters or leaves maintenance mode, for the whole cluster or one resource.
    private static Command Maintenance(string verb, string text, string? value)
    {
        var name = Arguments.Name("resource", "The resource whose maintenance mode to change (default: the whole cluster)");
        name.Arity = ArgumentArity.ZeroOrOne;
        var flags = new ChangeFlags();
        var command = new Command(verb, text) { name };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var resource = parsed.GetValue(name);
            return ChangeRun.Submit(
                parsed, flags, cancel, named: resource is null ? [] : [resource],
                cib => resource is null ? null : NameLookup.UnknownResource(cib, resource),
                (reason, _) => resource is null
                    ? new CibChange.SetProperty(MaintenanceRules.Option, value, reason)
                    : new CibChange.SetMeta(resource, "maintenance", value, reason));
        });
        return command;
    }
}
