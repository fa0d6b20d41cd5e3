using System.CommandLine;
using System.Globalization;
using Ha.Actors.Fencing;
using Ha.Api;
using Ha.Cli.Commands.Procedures;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha node</c> commands: drain, undrain, maintenance, fence, confirm-off, add and remove.</summary>
internal static class NodeCommands
{
    public static void AddTo(RootCommand root, params Command[] membership)
    {
        var command = new Command("node", "Drain (put in standby), fence, add and remove nodes")
        {
            Attribute("drain", "Move all resources off a node (standby)", AttributeName.Standby, "on"),
            Attribute("undrain", "Take a node out of standby, so that it can run resources again", AttributeName.Standby, null),
            Maintenance(),
            PatchCommand.Make(),
            Fence(),
            ConfirmOff(),
        };
        Array.ForEach(membership, command.Add);
        root.Add(command);
    }

    private static Command Attribute(string verb, string text, string attribute, string? value)
    {
        var name = Arguments.Name("node", "The node");
        var flags = new ChangeFlags();
        var command = new Command(verb, text) { name };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var node = parsed.GetRequiredValue(name);
            return ChangeRun.Submit(
                parsed, flags, cancel, named: null,
                cib => NameLookup.UnknownNode(cib, node),
                (reason, _) => new CibChange.SetAttribute(node, attribute, value, IsPermanent: true, reason));
        });
        return command;
    }

    private static Command Maintenance()
    {
        var name = Arguments.Name("node", "The node");
        var off = new Option<bool>("--off") { Description = "Leave maintenance mode" };
        var flags = new ChangeFlags();
        var command = new Command("maintenance", "Put a node in maintenance mode, in which its resources keep running unmanaged") { name, off };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var node = parsed.GetRequiredValue(name);
            var value = parsed.GetValue(off) ? null : "true";
            return ChangeRun.Submit(
                parsed, flags, cancel, named: null,
                cib => NameLookup.UnknownNode(cib, node),
                (reason, _) =>
                    new CibChange.SetAttribute(node, AttributeName.Maintenance, value, IsPermanent: true, reason));
        });
        return command;
    }

    private static Command Fence()
    {
        var name = Arguments.Name("node", "The node to fence");
        var off = new Option<bool>("--off") { Description = "Power the node off instead of rebooting it" };
        var flags = new ChangeFlags();
        var command = new Command("fence", "Reboot or power off a node through its fence devices") { name, off };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var node = parsed.GetRequiredValue(name);
            var (action, prefix) = (parsed.GetValue(off) ? "off" : "reboot", FenceRaceRules.TestPrefix);
            return Confirm(parsed, flags, $"This will {(action == "off" ? "power off" : "reboot")} {node} immediately, without stopping its resources first.")
                ?? ChangeRun.Submit(
                    parsed, flags, cancel, named: null,
                    cib =>
                    {
                        // A host that may be off already does not show how long the device takes.
                        prefix = cib.Status.Find(node) is { IsMember: true } ? prefix : "manual-";
                        return NameLookup.UnknownNode(cib, node);
                    },
                    (reason, now) => new CibChange.RequestFencing(new FencingRecord
                    {
                        Id = string.Create(CultureInfo.InvariantCulture, $"{prefix}{node}-{now}"),
                        Target = node,
                        Action = action,
                        Reason = reason.Length == 0 ? "manual fencing" : reason,
                        Origin = Environment.UserName,
                        RequestedAt = now,
                    }));
        });
        return command;
    }

    private static Command ConfirmOff()
    {
        var name = Arguments.Name("node", "The node that you have verified to be powered off");
        var flags = new ChangeFlags();
        var command = new Command(
            "confirm-off", "Confirm that an unreachable node is powered off, so that its resources fail over. Without quorum, confirm each missing node. "
                + "If a node is still running, data can be corrupted")
        {
            name,
        };
        flags.AddTo(command);
        command.SetAction((parsed, cancel) =>
        {
            var node = parsed.GetRequiredValue(name);
            return Confirm(parsed, flags, $"You are confirming that {node} is powered off. If it is still running, data can be corrupted. "
                    + "If this node has no quorum, changes that only the missing nodes have are lost.")
                ?? ChangeRun.Submit(
                    parsed, flags, cancel, named: null,
                    cib => NameLookup.UnknownNode(cib, node),
                    (reason, now) => new CibChange.ConfirmOff(node, Environment.UserName, reason, now));
        });
        return command;
    }

    private static Task<int>? Confirm(ParseResult parsed, ChangeFlags flags, string what)
    {
        if (parsed.GetValue(flags.Yes) || parsed.GetValue(flags.DryRun))
        {
            return null;
        }

        var call = CommandRoot.InvocationOf(parsed);
        if (!call.Interactive)
        {
            return Task.FromResult(call.Fail(ExitCode.Refused, $"{what} There is no terminal to ask for confirmation, so add --yes to proceed."));
        }

        return call.Confirm(what) ? null : Task.FromResult(call.Fail(ExitCode.Refused, "Canceled. Nothing was changed."));
    }
}
