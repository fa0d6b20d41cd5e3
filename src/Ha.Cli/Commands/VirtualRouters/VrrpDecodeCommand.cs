using System.CommandLine;
using System.Text;
using System.Text.Json;
using Ha.Api;
using Ha.Cli.Text;
using Ha.Vrrp.Capture;
using Ha.Vrrp.Protocol;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>The <c>ha vrrp decode</c> command: decodes a packet capture and, given a configuration, explains why a
/// virtual router would accept or discard each frame.</summary>
internal static class VrrpDecodeCommand
{
    // Larger captures can be split with tcpdump -C.
    private const long MaxFileBytes = 1024 * 1024 * 1024;

    // Disable HTML escaping, so that addresses and times stay readable.
    private static readonly JsonWriterOptions s_json = new()
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>Prints one line of JSON for each frame.</summary>
    /// <param name="call">The invocation.</param>
    /// <param name="path">The capture file.</param>
    /// <param name="receiver">The host against which frames are validated; null to decode only.</param>
    public static int Decode(Invocation call, string path, VrrpReceiver? receiver)
    {
        var (bytes, error) = Bytes(path);
        if (bytes is null)
        {
            return call.Fail(ExitCode.BadData, error);
        }

        using var line = new MemoryStream();
        var (capture, why) = PacketCapture.Read(bytes);
        if (capture is null)
        {
            return PacketCapture.IsPcapNg(bytes)
                ? DecodePcapng(call, path, receiver, line) : call.Fail(ExitCode.BadData, $"{path} {why}");
        }

        foreach (var frame in capture.Frames)
        {
            Write(call, frame, bytes.AsSpan(frame.At, frame.Length), capture.Link, receiver, line);
        }

        return capture.Error.Length == 0 ? ExitCode.Ok : call.Fail(ExitCode.BadData, $"{path}: {capture.Error}");
    }

    // Wireshark and newer versions of tcpdump write pcapng, which is read through libpcap.
    private static int DecodePcapng(Invocation call, string path, VrrpReceiver? receiver, MemoryStream line)
    {
        using var source = CaptureSource.Read(path, "", out var error);
        if (source is null)
        {
            return call.Fail(ExitCode.BadData, error);
        }

        TimeSpan? first = null;
        for (var number = 1; source.Next(out var frame) == CaptureStep.Frame; number++)
        {
            first ??= source.At;
            var since = (source.At - first.Value).Ticks * TimeSpan.NanosecondsPerTick;
            Write(
                call, new CapturedFrame(number, since, 0, frame.Length), frame, source.Link, receiver, line);
        }

        return ExitCode.Ok;
    }

    private static void Write(
        Invocation call, CapturedFrame at, ReadOnlySpan<byte> frame, LinkType link, VrrpReceiver? receiver,
        MemoryStream line)
    {
        line.SetLength(0);
        using (var json = new Utf8JsonWriter(line, s_json))
        {
            json.WriteStartObject();
            var message = CapturedFrameView.Write(json, at, frame, link, out var parts);
            if (receiver is not null && parts.PayloadAt > 0 && (!message.IsEmpty || IsLaterVrrpFragment(parts)))
            {
                receiver.Write(json, message, parts);
            }

            json.WriteEndObject();
        }

        call.Out.WriteLine(Encoding.UTF8.GetString(line.GetBuffer(), 0, (int)line.Length));
    }

    private static bool IsLaterVrrpFragment(in FrameParts parts) =>
        parts.IsLaterFragment && parts.Protocol == VrrpCodec.Protocol;

    private static (byte[]? Bytes, string Error) Bytes(string path)
    {
        try
        {
            return new FileInfo(path).Length > MaxFileBytes
                ? (null, $"{path} is larger than 1 GiB. Split it with 'tcpdump -r {path} -w PART -C 500'.")
                : (File.ReadAllBytes(path), "");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return (null, $"{path} does not exist. Create a capture with: tcpdump -w {path} 'ip proto 112'");
        }
        catch (UnauthorizedAccessException)
        {
            return (null, $"Cannot read {path}, because permission was denied or it is a directory. Check with 'ls -ld {path}'.");
        }
        catch (Exception e) when (e is IOException or ArgumentException)
        {
            return (null, $"Cannot read '{UserText.Printable(path)}': {e.Message}");
        }
    }
}
