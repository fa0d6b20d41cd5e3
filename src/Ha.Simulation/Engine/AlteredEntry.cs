using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>An entry as it would be if memory had changed under its checksums: another change in the same
/// place.</summary>
internal static class AlteredEntry
{
    /// <summary>Null for a message that is no entry.</summary>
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
