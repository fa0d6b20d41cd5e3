using System.CommandLine;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The <c>ha vrrp</c> and <c>ha arp</c> command groups.</summary>
internal static class VrrpCommands
{
    public static void AddTo(RootCommand root)
    {
        var vrrp = new Command("vrrp", "Virtual routers: addresses that move at the speed of the link");
        VrrpRunCommands.AddTo(vrrp);
        vrrp.Add(Decode());
        vrrp.Add(WatchCommands.Routers());
        root.Add(vrrp);
        root.Add(WatchCommands.Addresses());
    }

    private static Command Decode()
    {
        var file = new Argument<string>("file") { Description = "A capture of tcpdump" };
        var config = new Option<string?>("--config")
        {
            Description = "A file with a vrrp section: whether its routers would listen to each frame, and why not",
        };
        var name = Arguments.NameOption("--name", "With --config: the member that judges (default: the host's name)");
        var command = new Command("decode", "What is in a capture: a JSON object for each frame")
        {
            file, config, name,
        };
        command.SetAction(parsed =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            if (parsed.GetValue(config) is not { } path)
            {
                return VrrpDecodeCommand.Decode(call, parsed.GetValue(file)!, null);
            }

            var (code, receiver) = VrrpReceiverFile.Read(call, path, parsed.GetValue(name));
            return receiver is null ? code : VrrpDecodeCommand.Decode(call, parsed.GetValue(file)!, receiver);
        });
        return command;
    }
}
