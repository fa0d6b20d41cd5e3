using Ha.Actors.Messaging;
using Ha.Engine.Membership;
using Ha.Engine.Transport;
using Ha.Engine.Views;

namespace Ha.Tests.Engine;

public sealed class EngineCodecTests
{
    private static readonly RingId s_ring = new(3, ulong.MaxValue - 7);

    private static readonly MemberName s_name = new(new LinkMember(1, 2), 3);

    private static readonly EngineMessage[] s_messages =
    [
        new EngineMessage.Heartbeat(
            new LinkMember(1, 2), 3, [new LinkMember(4, uint.MaxValue)], [new LinkMember(1, 2)], [5, 6], s_ring, 7,
            null, new View(s_ring, [new LinkMember(1, 2), new LinkMember(4, 5)], [1, 4, 9]), false),
        new EngineMessage.Heartbeat(new LinkMember(1, 2), 3, [], [], [], null, 0, s_ring, null, true),
        new EngineMessage.PoweredOff(1, "a+b"),
        new EngineMessage.OrderRequest(s_ring, 9, new byte[] { 1, 2, 3 }),
        new EngineMessage.JoinAnnouncement(new JoinStatus(s_name, null)),
        new EngineMessage.JoinAnnouncement(new JoinStatus(s_name, s_name with { Start = 4 })),
        new EngineMessage.AkkaFrame(new AssociationId(s_name, s_name, 5), -1, new byte[] { 6 }),
        new EngineMessage.Order(s_ring, 9, new LinkMember(1, 2), new byte[] { 4 }),
    ];

    [Fact]
    public void A_message_is_read_as_it_was_written()
    {
        foreach (var message in s_messages)
        {
            var bytes = EngineCodec.Encode(message);
            Assert.True(EngineCodec.TryDecode(bytes, out var read, out var error), error);
            Assert.Equal(bytes, EngineCodec.Encode(read!));
            Assert.Equal(message.GetType(), read!.GetType());
        }
    }

    [Fact]
    public void Any_other_bytes_are_refused_or_read_and_throw_nothing()
    {
        var random = new Random(5);
        foreach (var message in s_messages)
        {
            var bytes = EngineCodec.Encode(message);
            for (var length = 0; length < bytes.Length; length++)
            {
                Assert.False(EngineCodec.TryDecode(bytes.AsSpan(0, length), out _, out var error));
                Assert.NotEmpty(error);
            }

            Assert.False(EngineCodec.TryDecode([.. bytes, 0], out _, out _));
            for (var change = 0; change < 5000; change++)
            {
                var altered = (byte[])bytes.Clone();
                altered[random.Next(altered.Length)] = (byte)random.Next(256);
                if (EngineCodec.TryDecode(altered, out var read, out var error))
                {
                    Assert.True(read is not null && error.Length == 0);
                }
            }
        }
    }
}
