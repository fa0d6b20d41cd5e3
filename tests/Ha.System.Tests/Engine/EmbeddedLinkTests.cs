using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Ha.Actors.Messaging;
using Ha.Engine.Transport;
using Ha.InformationBase.Model;

namespace Ha.Tests.Engine;

public sealed class EmbeddedLinkTests : IDisposable
{
    private readonly LinkedNodes _nodes = new(3);

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void Programs_come_together_and_get_all_messages_in_one_order()
    {
        StartTogether();

        // The engine promises delivery only within one view, and it may install another view just after the start.
        byte round = 0;
        while (!IsDeliveredInOneView(round))
        {
            Assert.True(++round < 3, "the view changed during every burst");
        }

        Assert.Equal(_nodes.Read(() => BurstOn(1, round)), _nodes.Read(() => BurstOn(2, round)));
        Assert.Equal(_nodes.Read(() => BurstOn(1, round)), _nodes.Read(() => BurstOn(3, round)));
    }

    [Fact]
    public void The_option_lost_after_is_used_and_stored_without_a_new_revision()
    {
        StartTogether();
        var (link, wanted) = (_nodes.LinkOf(2), TimeSpan.FromSeconds(12));
        link.UseLostAfter(wanted);
        _nodes.Wait(() => link.DetectionTime == wanted, "the engine uses the option");
        Assert.Equal((wanted, 1), (_nodes.Files[2].List.LostAfter, _nodes.Files[2].List.Revision));
    }

    [Fact]
    public void A_host_that_has_lost_its_cluster_address_counts_as_unplugged()
    {
        Assert.False(Ha.Engine.LocalAddresses.HasCarrier([IPAddress.Parse("192.0.2.77")]));
        Assert.True(Ha.Engine.LocalAddresses.HasCarrier([IPAddress.Parse("192.0.2.77"), IPAddress.Loopback]));
    }

    [Fact]
    public void A_program_that_ends_is_gone_at_once_and_its_host_is_not()
    {
        StartTogether();
        _nodes.Stop(1);
        _nodes.Wait(() => _nodes.AreTogether(2, 3), "the others are together");
        Assert.Equal([1u, 2u, 3u], _nodes.Read(() => _nodes.HostsOf(2)));
        _nodes.Start(1);
        _nodes.Wait(() => _nodes.AreTogether(1, 2, 3), "it is back");
    }

    [Fact]
    public void A_newer_list_of_nodes_goes_round_and_a_removed_node_is_out()
    {
        StartTogether();
        var list = _nodes.Files[2].List;
        _nodes.Files[2].WriteNodes(list with
        {
            Revision = 2,
            Nodes = list.Nodes.Where(node => node.Id != 3).ToValueList(),
        });
        _nodes.Wait(() => _nodes.AreTogether(1, 2) && _nodes.HostsOf(1).SequenceEqual([1u, 2u]), "two are left");
        _nodes.Wait(() => _nodes.Files[1].List.Revision == 2 && _nodes.Files[3].List.Revision == 2, "all know it");

        _nodes.Files[1].WriteNodes(list with { Revision = 3 });
        _nodes.Files[3].WriteNodes(list with { Revision = 3 });
        _nodes.Wait(() => _nodes.AreTogether(1, 2, 3), "it is back");
    }

    [Fact]
    public void A_node_list_that_was_restored_from_a_backup_is_replaced_by_the_current_one()
    {
        StartTogether();
        var old = _nodes.Files[1].List;
        _nodes.Files[1].WriteNodes(old with { Revision = 2 });
        _nodes.Wait(() => _nodes.Files[2].List.Revision == 2, "the new revision on n2");
        _nodes.Files[1].WriteNodes(old);
        _nodes.Wait(() => _nodes.Files[1].List.Revision == 2, "the current revision on n1");
        Assert.Contains(_nodes.Read(_nodes.Troubles.ToList), text => text.Contains("older revision", StringComparison.Ordinal));
    }

    [Fact]
    public void An_address_that_this_host_lacks_is_named()
    {
        Assert.Equal("", Ha.Engine.LocalAddresses.Missing(new(1, "n1", 1, [IPAddress.Loopback])));
        Assert.StartsWith(
            "This host does not have the address 198.51.100.77, which nodes.conf lists for n1.",
            Ha.Engine.LocalAddresses.Missing(new(1, "n1", 1, [IPAddress.Parse("198.51.100.77")])),
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_network_that_is_added_is_used_and_costs_nobody_its_place()
    {
        StartTogether();
        var list = _nodes.Files[1].List;
        _nodes.Files[1].WriteNodes(list with
        {
            Revision = 2,
            Nodes = list.Nodes.Select(node => node with
            {
                Addresses = node.Addresses.Add(IPAddress.Parse($"127.7.3.{node.Id}")),
            }).ToValueList(),
        });
        _nodes.Wait(() => _nodes.Files.Values.All(files => files.List.Revision == 2), "all know it");
        foreach (var node in _nodes.Files[1].List.Nodes)
        {
            _nodes.Wait(() => IsOpen(new IPEndPoint(node.Addresses[^1], _nodes.Port)), "it listens there, too");
        }

        // What is said into a view that ends just then may be lost with it, so it is said again.
        _nodes.Wait(
            () =>
            {
                _nodes.Say(2, [7]);
                return Enumerable.Range(1, 3).All(node => _nodes.Delivered((uint)node).Count > 0);
            },
            "it is delivered");
        _nodes.Wait(() => _nodes.AreTogether(1, 2, 3), "all are together");
    }

    private static bool IsOpen(IPEndPoint door)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect(door);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [Fact]
    public void A_key_mismatch_is_reported_on_both_sides_until_the_key_is_corrected()
    {
        _nodes.Start(1);
        _nodes.Start(3, ClusterKey.Generate());
        _nodes.Wait(
            () => _nodes.KeyMismatchesOf(1).SequenceEqual(["n3"]) && _nodes.KeyMismatchesOf(3).SequenceEqual(["n1"]),
            "both nodes report the mismatch");
        _nodes.Stop(3);
        _nodes.Start(3);
        _nodes.Wait(() => _nodes.AreTogether(1, 3) && !_nodes.KeyMismatchesOf(1).Any(), "the mismatch is resolved");
        Assert.Empty(_nodes.Read(() => _nodes.KeyMismatchesOf(3).ToList()));
    }

    [Fact]
    public void Another_key_stays_outside_and_changes_nothing()
    {
        _nodes.Start(1);
        _nodes.Start(2);
        _nodes.Wait(() => _nodes.AreTogether(1, 2), "two are together");
        var views = _nodes.ViewsOf(1);
        _nodes.Start(3, ClusterKey.Generate());
        _nodes.Wait(() => _nodes.Troubles.Any(text => text.Contains("different cluster key")), "somebody says so");
        _nodes.Say(1, [1]);
        _nodes.Wait(() => _nodes.Delivered(2).Count == 1, "it is delivered");
        Assert.True(_nodes.Read(() => _nodes.AreTogether(1, 2)));
        _nodes.Wait(() => _nodes.AreTogether(3), "the other one is alone");
        Assert.InRange(_nodes.ViewsOf(1), views, views + 1); // The host is there: its kernel answers.
    }

    [Fact]
    public void Strangers_without_a_key_keep_nobody_out()
    {
        _nodes.Start(1);
        _nodes.Start(2);
        _nodes.Wait(() => _nodes.AreTogether(1, 2), "two are together");
        var strangers = new List<Socket>();
        try
        {
            for (var number = 0; number < 1000; number++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                strangers.Add(socket);
                socket.Connect(_nodes.DoorOf(1 + (number % 2)));
                if (number % 3 == 0)
                {
                    Write(socket, "GET / HTTP/1.1\r\n\r\n"u8.ToArray());
                }
            }

            _nodes.Start(3);
            _nodes.Wait(() => _nodes.AreTogether(1, 2, 3), "the third one is there all the same");
        }
        finally
        {
            strangers.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task Who_shows_no_certificate_gets_no_word()
    {
        _nodes.Start(1);
        _nodes.Wait(() => _nodes.AreTogether(1), "it listens");
        using var client = new TcpClient();
        await client.ConnectAsync(_nodes.DoorOf(1));
        await using var stream = new SslStream(client.GetStream());
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "ha",
            EnabledSslProtocols = SslProtocols.Tls13,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null,
        };
        await stream.AuthenticateAsClientAsync(options);
        await Assert.ThrowsAnyAsync<IOException>(async () =>
        {
            await stream.WriteAsync(new byte[16]);
            if (await stream.ReadAsync(new byte[16]) == 0)
            {
                throw new IOException("the end");
            }
        });
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(int.MaxValue)]
    [InlineData(EngineCodec.MaxBytes + 1)]
    public async Task A_frame_that_is_too_long_is_not_waited_for(int length)
    {
        var bytes = new byte[12];
        BinaryPrimitives.WriteInt32BigEndian(bytes, length);
        await Assert.ThrowsAsync<InvalidDataException>(() => Frames.Read(
            new MemoryStream(bytes), (_, _) => Assert.Fail("it was taken"), CancellationToken.None));
    }

    private static void Write(Socket socket, byte[] bytes)
    {
        try
        {
            socket.Send(bytes);
        }
        catch (SocketException)
        {
            // It was shown out already.
        }
    }

    // Sends 300 messages, and waits until all nodes have them all or the view has changed.
    private bool IsDeliveredInOneView(byte round)
    {
        uint[] all = [1, 2, 3];
        var views = 0L;
        _nodes.Wait(() => _nodes.AreTogether(all) && (views = all.Sum(_nodes.ViewsOf)) > 0, "all are together");
        for (var number = 0; number < 300; number++)
        {
            var message = new byte[number % 10 == 0 ? MessageParts.MaxPartBytes : 5];
            message[0] = round;
            BitConverter.GetBytes(number).CopyTo(message, 1);
            _nodes.Say(all[number % 3], message);
        }

        bool IsComplete() => all.All(node => BurstOn(node, round).Count == 300);
        _nodes.Wait(() => IsComplete() || all.Sum(_nodes.ViewsOf) != views, "all is delivered");
        return _nodes.Read(IsComplete);
    }

    private List<byte[]> BurstOn(uint node, byte round) =>
        _nodes.Delivered(node).FindAll(message => message[0] == round);

    private void StartTogether()
    {
        for (var node = 1u; node <= 3; node++)
        {
            _nodes.Start(node);
        }

        _nodes.Wait(() => _nodes.AreTogether(1, 2, 3), "all are together");
    }
}
