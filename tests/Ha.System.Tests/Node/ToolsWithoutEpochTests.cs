using System.Net.Sockets;
using Ha.Actors.Replication;
using static Ha.Tests.Node.ApiPeer;

namespace Ha.Tests.Node;

/// <summary>What Pacemaker's tools show on the survivor of two nodes while it manages nothing.</summary>
public sealed class ToolsWithoutEpochTests
{
    [Fact]
    public async Task Monitoring_sees_neither_quorum_nor_the_lost_DC_although_corosync_has_quorum()
    {
        await using var node = await TestNode.Start();
        var cib = node.View.Cib;
        node.LinkMembers = ["n1"];
        node.Become(
            cib with { Status = cib.Status with { CoordinatorId = "2", HasQuorum = true } },
            new EpochState.Inactive("n2 is not fenced.", IsQuorate: true, TimeSpan.Zero) { HasVotes = true });

        Assert.Contains("Current DC: NONE", await Run(node, "crm_mon\0\0-1"), StringComparison.Ordinal);
        Assert.DoesNotMatch("dc-uuid|have-quorum=\"1\"", await Run(node, "cibadmin\0\0-Q"));
        Assert.Contains("dc-uuid", await Run(node, "cibadmin\0#drbd\0-Q"), StringComparison.Ordinal);
    }

    private static async Task<string> Run(TestNode node, string body)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, default);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(node.Socket));
        await Send(socket, $"POST /v1/tool HTTP/1.0\r\nHost: ha\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        return await ReadAll(socket);
    }
}
