using Ha.Api;
using Ha.Vrrp.Capture;
using SharpPcap;
using SharpPcap.LibPcap;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>What a source of frames gave.</summary>
internal enum CaptureStep
{
    /// <summary>A frame.</summary>
    Frame,

    /// <summary>Nothing for a while.</summary>
    Quiet,

    /// <summary>There is no more.</summary>
    End,
}

/// <summary>Frames of an interface, or of a capture of any form that libpcap reads.</summary>
internal sealed class CaptureSource : IDisposable
{
    private const int ReadTimeoutMs = 200;
    private const int LongestFrame = 65_535;

    private readonly PcapDevice _device;

    private CaptureSource(PcapDevice device) => _device = device;

    /// <summary>How the frames begin.</summary>
    public LinkType Link => (LinkType)(int)_device.LinkType;

    /// <summary>When the last frame came, since 1970.</summary>
    public TimeSpan At { get; private set; }

    /// <summary>Listens on an interface, without changing anything there.</summary>
    /// <param name="name">The interface, as `ip link` calls it.</param>
    /// <param name="filter">Which frames, in the words of pcap-filter(7).</param>
    /// <param name="error">What is wrong, and what to do.</param>
    public static CaptureSource? Listen(string name, string filter, out string error)
    {
        if (!Directory.Exists(Path.Combine("/sys/class/net", Path.GetFileName(name))))
        {
            error = $"there is no interface '{UserText.Printable(name)}'; ip -br link lists them";
            return null;
        }

        if (!Environment.IsPrivilegedProcess)
        {
            error = "whoever listens to a network must be root";
            return null;
        }

        return Open(() => LibPcapLiveDeviceList.New().First(device => device.Name == name), name, filter, out error);
    }

    /// <summary>Reads a capture.</summary>
    public static CaptureSource? Read(string path, string filter, out string error) =>
        Open(() => new CaptureFileReaderDevice(path), path, filter, out error);

    /// <summary>The next frame; it is there until the next call.</summary>
    public CaptureStep Next(out ReadOnlySpan<byte> frame)
    {
        frame = default;
        switch (_device.GetNextPacket(out var packet))
        {
            case GetPacketStatus.PacketRead:
                frame = packet.Data;
                var timeval = packet.Header.Timeval;
                At = TimeSpan.FromSeconds((long)timeval.Seconds)
                    + TimeSpan.FromMicroseconds((long)timeval.MicroSeconds);
                return CaptureStep.Frame;
            case GetPacketStatus.ReadTimeout:
                return CaptureStep.Quiet;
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
                Snaplen = LongestFrame,
                Immediate = true,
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

            error = $"{name} has frames of link type {(int)source.Link}, which is neither Ethernet (1) nor Linux cooked "
                + "(113, 276)";
        }
        catch (DllNotFoundException)
        {
            error = "this needs libpcap: apt install libpcap0.8";
        }
        catch (Exception e) when (e is PcapException or InvalidOperationException)
        {
            error = $"{name}: {e.Message}";
        }

        device?.Dispose();
        return null;
    }
}
