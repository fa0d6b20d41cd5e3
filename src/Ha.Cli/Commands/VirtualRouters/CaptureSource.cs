using Ha.Api;
using Ha.Resources.Linux.Distributions;
using Ha.Vrrp.Capture;
using SharpPcap;
using SharpPcap.LibPcap;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The result of reading from a <see cref="CaptureSource"/>.</summary>
internal enum CaptureStep
{
    /// <summary>A frame was read.</summary>
    Frame,

    /// <summary>The read timed out without a frame.</summary>
    Quiet,

    /// <summary>The capture has ended.</summary>
    End,
}

/// <summary>Reads frames through libpcap, from a network interface or a capture file.</summary>
internal sealed class CaptureSource : IDisposable
{
    private const int ReadTimeoutMs = 200;
    private const int MaxFrameBytes = 65_535;

    // The range of a timestamp in a pcap file. One in a damaged pcapng file would overflow as nanoseconds.
    private const long MaxSeconds = 1L << 32;

    private readonly PcapDevice _device;

    private CaptureSource(PcapDevice device) => _device = device;

    /// <summary>The link-layer header type of the frames.</summary>
    public LinkType Link => (LinkType)(int)_device.LinkType;

    /// <summary>The timestamp of the last frame, relative to the Unix epoch.</summary>
    public long AtNs { get; private set; }

    /// <inheritdoc cref="AtNs"/>
    public TimeSpan At => TimeSpan.FromTicks(AtNs / TimeSpan.NanosecondsPerTick);

    /// <summary>Why the capture ended early; null if it did not.</summary>
    public string? Error { get; private set; }

    /// <summary>Starts a passive capture on a network interface. Returns null on failure.</summary>
    /// <param name="name">The interface name, as shown by <c>ip link</c>.</param>
    /// <param name="filter">A pcap-filter(7) expression.</param>
    /// <param name="error">The error message; empty on success.</param>
    public static CaptureSource? Listen(string name, string filter, out string error)
    {
        if (!Directory.Exists(Path.Combine("/sys/class/net", Path.GetFileName(name))))
        {
            error = $"Interface '{UserText.Printable(name)}' does not exist. Run 'ip -br link' to list the interfaces.";
            return null;
        }

        if (!Environment.IsPrivilegedProcess)
        {
            error = "Capturing packets requires root. Run the command with sudo.";
            return null;
        }

        return Open(() => LibPcapLiveDeviceList.New().First(device => device.Name == name), name, filter, out error);
    }

    /// <summary>Opens a capture file. Returns null on failure.</summary>
    public static CaptureSource? Read(string path, string filter, out string error) =>
        Open(() => new CaptureFileReaderDevice(path), path, filter, out error);

    /// <summary>Reads the next frame, which stays valid only until the next call.</summary>
    public CaptureStep Next(out ReadOnlySpan<byte> frame)
    {
        frame = default;
        switch (_device.GetNextPacket(out var packet))
        {
            case GetPacketStatus.PacketRead:
                frame = packet.Data;
                AtNs = (long)(packet.Header.Timeval.Value % MaxSeconds * 1_000_000_000);
                return CaptureStep.Frame;
            case GetPacketStatus.ReadTimeout:
                return CaptureStep.Quiet;
            case GetPacketStatus.Error:
                Error = _device.LastError;
                return CaptureStep.End;
            default:
                return CaptureStep.End;
        }
    }

    public void Dispose() => _device.Dispose();

    private static CaptureSource? Open(Func<PcapDevice> find, string name, string filter, out string error)
    {
        PcapDevice? device = null;
        try
        {
            device = find();
            device.Open(new DeviceConfiguration
            {
                ReadTimeout = ReadTimeoutMs,
                Snaplen = MaxFrameBytes,
                Immediate = true,
                TimestampResolution = device is CaptureFileReaderDevice ? TimestampResolution.Nanosecond : null,
            });
            if (filter.Length > 0)
            {
                device.Filter = filter;
            }

            var source = new CaptureSource(device);
            if (Enum.IsDefined(source.Link))
            {
                error = "";
                return source;
            }

            error = $"{name} has the unsupported link type {(int)source.Link}. Only Ethernet (1) and Linux cooked captures "
                + "(113, 276) are supported.";
        }
        catch (Exception e) when (e is DllNotFoundException or PlatformNotSupportedException)
        {
            // For a file, SharpPcap takes a missing library for one that is too old for nanoseconds.
            error = $"This command requires libpcap. To install it, {Distribution.Host.Install(Distribution.Host.Packages.Libpcap)}.";
        }
        catch (PcapException e) when (device is CaptureFileReaderDevice { Opened: false })
        {
            error = Path.Exists(name)
                ? $"{name} is not a readable packet capture ({e.Message.Split(": ")[^1]}). Create one with: tcpdump -w FILE 'ip proto 112 or ip6 proto 112 or arp'"
                : $"{UserText.Printable(name)} does not exist. Create a capture with: tcpdump -w {UserText.Printable(name)} 'ip proto 112'";
        }
        catch (Exception e) when (e is PcapException or InvalidOperationException)
        {
            error = $"{name}: {e.Message}";
        }

        device?.Dispose();
        return null;
    }
}
