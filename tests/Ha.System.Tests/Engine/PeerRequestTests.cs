using System.Net;
using Ha.Actors.Messaging;
using Ha.Engine;
using Ha.Engine.Transport;

namespace Ha.Tests.Engine;

public sealed class PeerRequestTests
{
    [Theory]
    [InlineData(true, 2, true, PeerRequestOutcome.Answered)]
    [InlineData(true, 9, true, PeerRequestOutcome.UnknownSender)]
    [InlineData(true, 2, false, PeerRequestOutcome.Unreachable)]
    [InlineData(false, 2, true, PeerRequestOutcome.Unreachable)]
    public async Task Only_a_member_with_the_key_gets_an_answer(
        bool isSupported, uint from, bool hasKey, PeerRequestOutcome expected)
    {
        var secret = ClusterKey.Generate();
        var list = ListOf("127.7.3.1");
        var isListening = false;
        using var link = new EmbeddedLink("n1", new MemoryFiles(list, secret))
        {
            OnRequest = isSupported ? (_, request, _) => Task.FromResult<byte[]>([.. request, 2]) : null,
        };
        link.Start(happened => isListening |= happened is LinkEvent.Connected);
        Eventually.True(() => Volatile.Read(ref isListening));

        using var key = ClusterKey.Of(hasKey ? secret : ClusterKey.Generate())!;
        var (outcome, answer) = await PeerRequests.Send(list, from, list.Nodes[0], key, [1], CancellationToken.None);
        Assert.Equal(expected, outcome);
        Assert.Equal(expected == PeerRequestOutcome.Answered ? [1, 2] : [], answer);
    }

    [Fact]
    public void A_node_reports_that_its_host_lacks_the_listed_address()
    {
        PeerProblem? problem = null;
        using var link = new EmbeddedLink("n1", new MemoryFiles(ListOf("203.0.113.9"), ClusterKey.Generate()));
        link.Start(happened =>
            problem = happened is LinkEvent.ProblemsChanged { Problems: [var first, ..] } ? first : problem);
        Eventually.True(() => Volatile.Read(ref problem) is not null);
        Assert.Equal(("n1", PeerProblemKind.AddressMissing), (problem!.Node, problem.Kind));
    }

    private static NodeList ListOf(string address) => new()
    {
        Port = TestPorts.Next(),
        LastId = 2,
        Nodes = [new(1, "n1", 1, [IPAddress.Parse(address)]), new(2, "n2", 1, [IPAddress.Parse("127.7.3.2")])],
    };
}
