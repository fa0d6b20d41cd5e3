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
        using var source = CaptureSource.Read(path, "", out var error);
        if (source is null)
        {
            return call.Fail(ExitCode.BadData, error);
        }

        using var line = new MemoryStream();
        long? firstNs = null;
        var number = 1;
        for (; source.Next(out var frame) == CaptureStep.Frame; number++)
        {
            firstNs ??= source.AtNs;
            Write(call, number, source.AtNs - firstNs.Value, frame, source.Link, receiver, line);
        }

        return source.Error is null
            ? ExitCode.Ok : call.Fail(ExitCode.BadData, $"{path}: frame {number} cannot be read ({source.Error})");
    }

    private static void Write(
        Invocation call, int number, long timeNs, ReadOnlySpan<byte> frame, LinkType link, VrrpReceiver? receiver,
        MemoryStream line)
    {
        line.SetLength(0);
        using (var json = new Utf8JsonWriter(line, s_json))
        {
            json.WriteStartObject();
            var message = CapturedFrameView.Write(json, number, timeNs, frame, link, out var parts);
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
}
