using System.CommandLine;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The <c>ha vrrp</c> and <c>ha arp</c> command groups.</summary>
internal static class VrrpCommands
{
    public static void AddTo(RootCommand root)
    {
        var vrrp = new Command("vrrp", "Run and inspect VRRP virtual routers (floating IPs with fast failover)");
        VrrpRunCommands.AddTo(vrrp);
        VrrpBalancerCommands.AddTo(vrrp);
        vrrp.Add(Decode());
        vrrp.Add(WatchCommands.Routers());
        root.Add(vrrp);
        root.Add(WatchCommands.Addresses());
    }

    private static Command Decode()
    {
        var file = new Argument<string>("file") { Description = "Packet capture file (pcap or pcapng), for example from tcpdump" };
        var config = new Option<string?>("--config")
        {
            Description = "Show whether the virtual routers in this configuration file would accept each frame, and the reason for each rejection",
        };
        var name = Arguments.NameOption("--name", "With --config, check the frames as if the host with this name had received them (default: the local hostname, or, if the file names only one host, that host)");
        var command = new Command("decode", "Decode a packet capture and print one JSON object per frame")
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
