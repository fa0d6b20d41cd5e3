using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Ha.Api;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Capture;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>Commands that passively monitor a network link: which hosts send VRRP advertisements, and which interface
/// owns which address.</summary>
internal static class WatchCommands
{
    private const string RouterFilter =
        "ip proto 112 or ip6 proto 112 or ip proto 51 or (vlan and (ip proto 112 or ip6 proto 112 or ip proto 51))";

    private const string AddressFilter = "arp or icmp6 or (vlan and (arp or icmp6))";

    private delegate IEnumerable<Sighting> Reader(ReadOnlySpan<byte> frame, LinkType link, TimeSpan now);

    /// <summary>Creates <c>ha vrrp watch</c>.</summary>
    public static Command Routers()
    {
        var (device, file) = Sources();
        var command = new Command("watch", "Watch VRRP advertisements on an interface, and report active routers, failovers and conflicts") { device, file };
        command.SetAction((parsed, cancel) =>
        {
            var sightings = new RouterSightings();
            return Watch(
                CommandRoot.InvocationOf(parsed), parsed.GetValue(device), parsed.GetValue(file), RouterFilter,
                sightings.OnFrame, sightings.CheckTimeouts, cancel);
        });
        return command;
    }

    /// <summary>Creates <c>ha arp watch</c>.</summary>
    public static Command Addresses()
    {
        var (device, file) = Sources();
        var address = new Argument<string?>("address")
        {
            Description = "Watch only this IP address, and also report ARP requests and neighbor solicitations for it that get no reply",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var watch = new Command("watch", "Watch which MAC address has each IP address, and report moves and conflicts")
        {
            device, address, file,
        };
        watch.SetAction((parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            VrrpAddress? only = null;
            if (parsed.GetValue(address) is { } text)
            {
                if (!VrrpAddress.TryParse(text, out var given))
                {
                    return Task.FromResult(call.Fail(
                        ExitCode.Usage, $"'{UserText.Printable(text)}' is not a valid IP address. Use an address such as 10.0.0.100."));
                }

                only = given;
            }

            var sightings = new AddressSightings(only);
            return Watch(
                call, parsed.GetValue(device), parsed.GetValue(file), AddressFilter, sightings.OnFrame,
                sightings.CheckTimeouts,
                cancel);
        });
        return new Command("arp", "Inspect ARP and IPv6 neighbor discovery traffic") { watch };
    }

    private static (Argument<string?> Device, Option<string?> File) Sources() => (
        new Argument<string?>("interface") { Description = "Network interface to capture on", Arity = ArgumentArity.ZeroOrOne },
        new Option<string?>("--read") { Description = "Read packets from a capture file instead of an interface" });

    private static async Task<int> Watch(
        Invocation call, string? device, string? file, string filter, Reader onFrame,
        Func<TimeSpan, List<Sighting>> checkTimeouts,
        CancellationToken cancel)
    {
        if (device is null == file is null)
        {
            return call.Fail(ExitCode.Usage, "Specify either an interface or --read FILE. Run 'ip -br link' to list the interfaces.");
        }

        string error;
        using var source = file is null
            ? CaptureSource.Listen(device!, filter, out error) : CaptureSource.Read(file, filter, out error);
        if (source is null)
        {
            return call.Fail(file is null ? ExitCode.Unreachable : ExitCode.BadData, error);
        }

        if (file is null && !call.Quiet)
        {
            call.Error.WriteLine($"Listening on {device}. Press Ctrl-C to stop.");
        }

        // Reading frames blocks, so it runs on a dedicated thread.
        await Task.Factory.StartNew(
            () => Read(call, source, onFrame, checkTimeouts, cancel), CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        return ExitCode.Ok;
    }

    private static void Read(
        Invocation call, CaptureSource source, Reader onFrame, Func<TimeSpan, List<Sighting>> checkTimeouts,
        CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            switch (source.Next(out var frame))
            {
                case CaptureStep.Frame:
                    Print(call, onFrame(frame, source.Link, source.At));
                    break;
                case CaptureStep.Quiet:
                    Print(call, checkTimeouts(TimeProvider.System.GetUtcNow() - DateTimeOffset.UnixEpoch));
                    break;
                default:
                    return;
            }
        }
    }

    private static void Print(Invocation call, IEnumerable<Sighting> sightings)
    {
        foreach (var sighting in sightings)
        {
            var at = DateTimeOffset.UnixEpoch + sighting.At;
            call.Out.WriteLine(call.Json ? Json(sighting, at)
                : string.Create(CultureInfo.InvariantCulture, $"{at.ToLocalTime():HH:mm:ss.fff}  {sighting.Text}"));
        }
    }

    private static string Json(Sighting sighting, DateTimeOffset at)
    {
        using var line = new MemoryStream();
        using (var json = new Utf8JsonWriter(line))
        {
            json.WriteStartObject();
            json.WriteString("schema", "ha/sighting/1");
            json.WriteString("at", at);
            json.WriteString("kind", sighting.Kind);
            json.WriteString("subject", sighting.Subject);
            json.WriteString("by", sighting.By);
            json.WriteString("text", sighting.Text);
            json.WriteEndObject();
        }

        return System.Text.Encoding.UTF8.GetString(line.ToArray());
    }
}
