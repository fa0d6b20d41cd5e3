using System.Net;
using System.Text;
using Ha.Actors.Messaging;
using Ha.Actors.Replication;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Tests.Engine;

public sealed class NodeKeyTests : IDisposable
{
    private readonly ClusterKey[] _keys;
    private NodeList _list;

    public NodeKeyTests()
    {
        var secret = ClusterKey.Generate();
        _keys = [.. Enumerable.Range(0, 3).Select(_ => ClusterKey.Of(secret)!.WithNodeKey(ClusterKey.Generate()))];
        var nodes = _keys.Select((key, at) => new EngineNode((uint)at + 1, $"n{at + 1}", 1, [IPAddress.Parse($"192.0.2.{at + 1}")])
        {
            Key = key.PublicNodeKey,
            IsRestricted = at == 2,
        });
        _list = new NodeList { LastId = 3, Nodes = [.. nodes] };
    }

    public void Dispose() => Array.ForEach(_keys, key => key.Dispose());

    [Fact]
    public void A_certificate_retires_only_the_keys_that_its_node_has_dropped()
    {
        var (first, second) = (ClusterKey.Generate(), ClusterKey.Generate());
        var text = ClusterKey.Write(second) + RetiredKeys.LinesAfter("", [Convert.ToBase64String(first)]);
        using var old = ClusterKey.Of(first)!.WithNodeKey(ClusterKey.Generate());
        using var current = ClusterKey.Read(text.ReplaceLineEndings("\r\n"), out _)!.WithNodeKey(ClusterKey.Generate());
        var shown = current.NodeContext!.TargetCertificate;
        Assert.True(old.IsRetiredBy(shown));
        Assert.Null(old.Identify(shown));
        Assert.False(current.IsRetiredBy(shown) || _keys[0].IsRetiredBy(shown));
        Assert.False(current.IsRetiredBy(old.NodeContext!.TargetCertificate));
    }

    [Fact]
    public void A_peer_needs_its_own_key_signed_by_the_cluster_key()
    {
        var trust = new PeerTrust(_keys[0], () => _list);
        using var foreign = ClusterKey.Of(ClusterKey.Generate())!.WithNodeKey(ClusterKey.Generate());
        Assert.True(trust.Accepts(2, IdentityOf(_keys[1])!));
        Assert.False(trust.Accepts(2, IdentityOf(_keys[2])!));
        Assert.False(trust.Accepts(2, _keys[0].Identify(_keys[1].Context.TargetCertificate)!));
        Assert.Null(IdentityOf(foreign));
    }

    [Fact]
    public void A_connection_ends_when_its_node_is_removed_or_gets_another_key()
    {
        var trust = new PeerTrust(_keys[0], () => _list);
        var second = trust.Watch(2, IdentityOf(_keys[1])!, isFromLowerId: false);
        var third = trust.Watch(3, IdentityOf(_keys[2])!, isFromLowerId: true);
        Assert.True(second() && third());
        _list = _list with { Nodes = [_list.Nodes[0], _list.Nodes[1] with { Key = _keys[2].PublicNodeKey }] };
        Assert.False(second() || third());
    }

    [Fact]
    public void Keys_and_roles_survive_each_format_and_an_edit_that_omits_them()
    {
        Assert.True(EngineCodec.TryDecode(EngineCodec.Encode(new EngineMessage.Nodes(_list)), out var sent, out _));
        Assert.Equal(new EngineMessage.Nodes(_list), sent);
        Assert.Equal(_list, new NodeList().With(MemberList.Parse(_list.ToMembers().ToString())!));
        Assert.Equal(_list, NodesFile.Read("nodes.conf", Encoding.UTF8.GetBytes(NodesFile.Write(_list))).List);
        var bare = _list with { Nodes = [.. _list.Nodes.Select(node => node with { Key = "", IsRestricted = false })] };
        Assert.Equal(_list, bare.WithKeysOf(_list));
    }

    [Fact]
    public void A_witness_that_relays_messages_cannot_forge_alter_or_repeat_one()
    {
        var relays = _keys.Select(key => new RelayedMessages(new Signer(key))).ToList();
        relays.ForEach(relay => relay.Incoming(_list, new LinkEvent.RingChanged(new RingId(3, 1), [])));
        var (first, payload) = (new LinkMember(1, 7), new byte[] { 1, 2, 3 });
        byte[]? Deliver(ReadOnlyMemory<byte> bytes) =>
            (relays[1].Incoming(_list, new LinkEvent.Delivered(first, bytes)) as LinkEvent.Delivered)
                ?.Message.ToArray();
        var signed = relays[0].Outgoing(_list, first, payload);

        Assert.Null(Deliver(payload));
        Assert.Null(Deliver(relays[2].Outgoing(_list, first, payload)));
        Assert.Null(Deliver(signed[..^1]));
        Assert.Equal(payload, Deliver(signed));
        Assert.Null(Deliver(signed));
    }

    private PeerIdentity? IdentityOf(ClusterKey peer) => _keys[0].Identify(peer.NodeContext!.TargetCertificate);

    private sealed class Signer(ClusterKey key) : IMemberKeys
    {
        public byte[] Sign(ReadOnlySpan<byte> data) => key.SignAsNode(data)!;

        public bool IsSignedByFullMember(byte[] data, byte[] signature) => false;
    }
}
