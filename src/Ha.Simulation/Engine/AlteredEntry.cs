using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>Simulates memory corruption that checksums cannot detect: a log entry keeps its index but carries a
/// different change.</summary>
internal static class AlteredEntry
{
    /// <summary>Returns the corrupted message, or null if the message is not a log append.</summary>
    public static byte[]? Of(ReadOnlyMemory<byte> bytes) =>
        new PartCollector().Add(default, bytes, out var whole).Length == 0 && whole is { } body
        && ClusterMessageCodec.TryDecode(body.Span, out var message, out _) && message is ClusterMessage.Append append
            ? MessageParts.Split(
                ClusterMessageCodec.Encode(append with
                {
                    Change = CibCodec.Encode(new CibChange.SetProperty("altered", $"{append.Index}", "")),
                }),
                uint.MaxValue).Single()
            : null;
}
