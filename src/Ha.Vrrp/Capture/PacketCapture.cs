using System.Buffers.Binary;

namespace Ha.Vrrp.Capture;

/// <summary>The link-layer header type of a pcap file.</summary>
public enum LinkType
{
    /// <summary>Ethernet.</summary>
    Ethernet = 1,

    /// <summary>Linux cooked capture (SLL), as written by <c>tcpdump -i any</c>.</summary>
    LinuxCooked = 113,

    /// <summary>Linux cooked capture version 2 (SLL2).</summary>
    LinuxCooked2 = 276,
}

/// <summary>One frame of a pcap file.</summary>
/// <param name="Number">The frame number, starting at 1.</param>
/// <param name="TimeNs">Nanoseconds since the first frame.</param>
/// <param name="At">The offset of the frame's bytes in the file.</param>
/// <param name="Length">The number of bytes captured.</param>
public readonly record struct CapturedFrame(int Number, long TimeNs, int At, int Length);

/// <summary>A parsed classic pcap file, in either byte order and with microsecond or nanosecond timestamps. Source:
/// pcap-savefile(5).</summary>
/// <param name="Link">The link-layer header type.</param>
/// <param name="Frames">The frames that could be read.</param>
/// <param name="Error">Why reading stopped before the end of the file; empty if it did not.</param>
public sealed record PacketCapture(LinkType Link, IReadOnlyList<CapturedFrame> Frames, string Error)
{
    private const int HeaderBytes = 24;
    private const int RecordBytes = 16;
    private const int MaxFrameBytes = 256 * 1024;
    private const uint Microseconds = 0xa1b2c3d4;
    private const uint Nanoseconds = 0xa1b23c4d;
    private const uint NextGeneration = 0x0a0d0d0a;

    /// <summary>Returns true if the file is in the pcapng format, which this class does not read.</summary>
    public static bool IsPcapNg(ReadOnlySpan<byte> file) =>
        file.Length >= 4 && BinaryPrimitives.ReadUInt32BigEndian(file) == NextGeneration;

    /// <summary>Parses a whole file.</summary>
    /// <returns>The capture, or null and the reason if the file is not a supported pcap file.</returns>
    public static (PacketCapture? Capture, string Error) Read(ReadOnlySpan<byte> file)
    {
        if (IsPcapNg(file))
        {
            return (null, "is a pcapng file. Convert it with 'tcpdump -r FILE -w NEW.pcap'.");
        }

        if (file.Length < HeaderBytes || MagicOf(file, out var isBigEndian) is not { } ticksNs)
        {
            return (null, "is not a packet capture. Create one with: tcpdump -w FILE 'ip proto 112 or ip6 proto 112 or arp'");
        }

        var link = (int)(Number(file[20..], isBigEndian) & 0xffff);
        if (!Enum.IsDefined((LinkType)link))
        {
            return (null, $"has the unsupported link type {link}. Only Ethernet (1) and Linux cooked captures (113, 276) are supported.");
        }

        var frames = new List<CapturedFrame>();
        var error = ReadFrames(file, isBigEndian, ticksNs, frames);
        return (new PacketCapture((LinkType)link, frames, error), "");
    }

    // Returns the nanoseconds per unit of the timestamps' fractional part, or null if the magic number is unknown.
    private static int? MagicOf(ReadOnlySpan<byte> file, out bool isBigEndian)
    {
        isBigEndian = BinaryPrimitives.ReadUInt32BigEndian(file) is Microseconds or Nanoseconds;
        return Number(file, isBigEndian) switch { Microseconds => 1000, Nanoseconds => 1, _ => null };
    }

    private static string ReadFrames(
        ReadOnlySpan<byte> file, bool isBigEndian, int ticksNs, List<CapturedFrame> frames)
    {
        long? first = null;
        for (var at = HeaderBytes; at < file.Length;)
        {
            var place = $"frame {frames.Count + 1} at byte {at}";
            if (file.Length - at < RecordBytes)
            {
                return $"{place} is truncated";
            }

            var time = (Number(file[at..], isBigEndian) * 1_000_000_000L)
                + ((long)Number(file[(at + 4)..], isBigEndian) * ticksNs);
            var length = Number(file[(at + 8)..], isBigEndian);
            at += RecordBytes;
            if (length > MaxFrameBytes)
            {
                return $"{place} has an invalid length of {length} bytes";
            }

            if (length > file.Length - at)
            {
                return $"{place} is truncated";
            }

            first ??= time;
            frames.Add(new CapturedFrame(frames.Count + 1, time - first.Value, at, (int)length));
            at += (int)length;
        }

        return "";
    }

    private static uint Number(ReadOnlySpan<byte> octets, bool isBigEndian) => isBigEndian
        ? BinaryPrimitives.ReadUInt32BigEndian(octets)
        : BinaryPrimitives.ReadUInt32LittleEndian(octets);
}
