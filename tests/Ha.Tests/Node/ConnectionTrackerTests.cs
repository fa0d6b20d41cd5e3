using System.Net;
using Ha.Daemon.Hosting;
using Ha.Resources.Agents.Vip;
using Microsoft.Extensions.Time.Testing;
using PacketDotNet;

namespace Ha.Tests.Node;

/// <summary>Clients of an address hear from its next host that their connection is gone.</summary>
public sealed class ConnectionTrackerTests
{
    private static readonly IPAddress s_vip = IPAddress.Parse("10.0.0.100");
    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly FakeTimeProvider _time = new();
    private readonly List<ClientConnection> _open = [];
    private readonly List<byte[]> _letters = [];
    private readonly List<ClientConnection> _nudged = [];
    private readonly List<string> _log = [];

    [Fact]
    public void Whoever_talked_to_a_lost_host_hears_of_it_from_the_next_one()
    {
        using var lost = Book(["n2", "n3"]);
        using var next = Book([]);
        lost.SetLocalAddresses([s_vip]);
        _open.AddRange([Client(40_000), Client(40_001)]);
        _time.Advance(s_second);
        Assert.Empty(_letters);
        _time.Advance(s_second);
        Assert.Equal(2, _letters.Count);

        // Nothing new is no letter; who came for a moment is none, either.
        _open.Add(Client(40_002));
        _time.Advance(s_second);
        _open.RemoveAt(2);
        _time.Advance(s_second * 5);
        Assert.Equal(2, _letters.Count);

        Assert.True(next.TryHandleMessage(_letters[0]));
        next.OnAddressAcquired(IPAddress.Parse("10.0.0.101"));
        Assert.Empty(_nudged);
        next.OnAddressAcquired(s_vip);
        Assert.Equal(_open, _nudged);
        _time.Advance(s_second * 2);
        Assert.Equal(["Sending TCP tickle ACKs to 2 clients of 10.0.0.100, so that they reconnect."], _log);
        next.OnAddressAcquired(s_vip);
        Assert.Single(_log);
    }

    [Fact]
    public void Many_clients_take_no_more_of_the_wire_than_few()
    {
        using var book = Book([.. Enumerable.Range(2, 31).Select(number => $"n{number}")]);
        book.SetLocalAddresses([s_vip]);
        for (var second = 0; second < 600; second++)
        {
            _open.Clear();
            _open.AddRange(Enumerable.Range(0, 5000).Select(number => Client(1024 + number + (second / 2))));
            _time.Advance(s_second);
        }

        Assert.InRange(_letters.Sum(letter => letter.Length), 1, 2 * 600 * 16 * 1024);
        Assert.All(_letters, letter => Assert.InRange(letter.Length, 0, 10_000));
    }

    [Theory]
    [InlineData("10.0.0.100", "10.0.0.7")]
    [InlineData("2001:db8::100", "2001:db8::7")]
    public void A_letter_and_a_segment_say_what_they_are_about(string address, string client)
    {
        var one = new ClientConnection(
            new IPEndPoint(IPAddress.Parse(address), 5432), new IPEndPoint(IPAddress.Parse(client), 40_000));
        var read = ConnectionListCodec.Decode(ConnectionListCodec.Encode([one.Local.Address, s_vip], [one]))!;
        Assert.Equal([one], read[one.Local.Address]);
        Assert.Equal(address != "10.0.0.100", read.ContainsKey(s_vip) && read[s_vip].Count == 0);

        var segment = new TcpPacket(new PacketDotNet.Utils.ByteArraySegment(TickleAck.Encode(one)));
        Assert.Equal(
            (5432, 40_000, true, false),
            (segment.SourcePort, segment.DestinationPort, segment.Acknowledgment, segment.Reset));
        IPPacket packet = one.Local.Address.GetAddressBytes().Length == 4
            ? new IPv4Packet(one.Local.Address, one.Client.Address)
            : new IPv6Packet(one.Local.Address, one.Client.Address);
        packet.PayloadPacket = segment;
        Assert.True(segment.ValidTcpChecksum);
    }

    [Theory]
    [InlineData("")]
    [InlineData("\0clients")]
    [InlineData("\0clients\0\u0004")]
    [InlineData("\0clients\0\u0004abcd\0\u0009")]
    [InlineData("\0clients\0\u0005abcd\0\u0009xxxxxxxxxxxxxxxxxxxx")]
    public void A_letter_that_is_cut_off_or_of_others_says_nothing(string text)
    {
        using var book = Book([]);
        book.TryHandleMessage(System.Text.Encoding.ASCII.GetBytes(text));
        book.OnAddressAcquired(IPAddress.Parse("97.98.99.100"));
        Assert.Empty(_nudged);
    }

    [Fact]
    public void Of_the_kernels_table_only_what_lasts_at_the_address_counts()
    {
        string[] lines =
        [
            "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
            "   0: 6400000A:1538 00000000:0000 0A 00000000:00000000 00:00000000 00000000   100        0 1 1 0 100 0 0 10 0",
            "   1: 6400000A:1538 0700000A:9C40 01 00000000:00000000 00:00000000 00000000   100        0 2 1 0 20 4 30 10 -1",
            "   2: 0B00000A:1538 0700000A:9C41 01 00000000:00000000 00:00000000 00000000   100        0 3 1 0 20 4 30 10 -1",
            "   3: 0000000000000000FFFF00006400000A:0050 0000000000000000FFFF00000700000A:9C42 01 00000000:00000000 00:0 0 0 0 4",
            "   4: nonsense",
        ];
        Assert.Equal(
            ["10.0.0.100:5432 10.0.0.7:40000", "10.0.0.100:80 10.0.0.7:40002"],
            ClientConnection.ParseTable(lines, [s_vip]).Select(one => $"{one.Local} {one.Client}"));
    }

    [Theory]
    [InlineData("7 8 0 0 1 99 99", 1)]
    [InlineData("8 8 0 0 1 20 20", 2)]
    [InlineData("7 9 0 0 1 20 20", 2)]
    [InlineData("7 8 0 0 0 20 20", 2)]
    [InlineData("nonsense", 2)]
    public void The_kernels_table_is_read_again_only_after_a_connection_has_opened_or_closed(string later, int reads)
    {
        var (counters, count) = ("7 8 0 0 1 20 20", 0);
        string[] Read(string path)
        {
            count += path == "/proc/net/tcp" ? 1 : 0;
            return path switch
            {
                "/proc/net/snmp" =>
                [
                    "Tcp: MaxConn ActiveOpens PassiveOpens AttemptFails EstabResets CurrEstab InSegs OutSegs",
                    $"Tcp: -1 {counters}",
                ],
                "/proc/net/tcp" => ["   1: 6400000A:1538 0700000A:9C40 01 00000000:00000000"],
                _ => throw new FileNotFoundException(),
            };
        }

        var table = new ConnectionTable(Read);
        Assert.Equal([Client(40000)], table.List([s_vip]));
        counters = later;
        Assert.Equal([Client(40000)], table.List([s_vip]));
        Assert.Equal(reads, count);
        Assert.Empty(table.List([IPAddress.Loopback]));
    }

    private static ClientConnection Client(int port) =>
        new(new IPEndPoint(s_vip, 5432), new IPEndPoint(IPAddress.Parse("10.0.0.7"), port));

    private ConnectionTracker Book(string[] peers) => new(
        _ => _open, () => peers, (_, letter) => _letters.Add(letter), _nudged.Add, _time, _log.Add);
}
