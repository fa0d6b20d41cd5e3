using System.IO.Pipelines;
using System.Net.Sockets;
using Ha.Api;
using Ha.Daemon.Api;
using Ha.Health.Facts;
using Microsoft.AspNetCore.Http;

namespace Ha.Tests.Node;

/// <summary>Clients of the API that request a long reply, and do not read it.</summary>
public sealed class StalledClientTests
{
    private const int ReplyBytes = 1024 * 1024;

    [Theory]
    [InlineData(20, 0)]
    [InlineData(40, 8)]
    public async Task Others_are_answered_and_only_those_beyond_the_memory_limit_are_disconnected(int count, int least)
    {
        await using var node = await TestNode.Start();
        node.Add(new EventReply
        {
            Number = 1, At = "2027-01-01T00:00:00.000Z", Kind = "config", Transition = "", Node = "", Resource = "",
            Text = new('x', ReplyBytes), Cause = "",
        });
        var stalled = new List<Socket>();
        try
        {
            while (stalled.Count < count)
            {
                stalled.Add(ApiPeer.Connect(node.Socket));
                await ApiPeer.Send(stalled[^1], "GET /v1/events HTTP/1.1\r\nHost: ha\r\nConnection: close\r\n\r\n");
                Eventually.True(() => stalled[^1].Available > 0);
            }

            using var client = ApiPeer.Client(node.Socket);
            Assert.Contains("\"state\"", await client.GetStringAsync("/v1/status").WaitAsync(Eventually.Limit), StringComparison.Ordinal);
            Assert.True((await client.GetStringAsync("/v1/events").WaitAsync(Eventually.Limit)).Length > ReplyBytes);

            var replies = await Task.WhenAll(stalled.Select(ApiPeer.ReadAll));
            var cut = replies.Count(reply => reply.Length < ReplyBytes);
            Assert.InRange(cut, least, least * 2);
            Assert.InRange((count - cut) * ReplyBytes, 1, ApiLimits.MaxBufferedBytes);
        }
        finally
        {
            stalled.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task A_response_does_not_hold_up_its_handler()
    {
        var pipe = new Pipe();
        var context = new DefaultHttpContext { Response = { Body = pipe.Writer.AsStream() } };
        var buffers = new ResponseBuffers(ReplyBytes, TimeProvider.System);
        await buffers.Begin(context, () => new byte[ReplyBytes]).WaitAsync(Eventually.Limit);
        var request = ResponseBuffers.Finish(context, _ => Task.CompletedTask);
        Assert.False(request.IsCompleted);
        await pipe.Reader.AsStream().ReadExactlyAsync(new byte[ReplyBytes]);
        await request.WaitAsync(Eventually.Limit);
    }
}
