using System.Net;
using System.Text;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Hocon;

namespace Ha.Tests.Node;

public sealed class NodesFileTests
{
    private static readonly NodeList s_list = new()
    {
        Revision = 7,
        Port = 5999,
        Heartbeat = TimeSpan.FromMilliseconds(100),
        LostAfter = TimeSpan.FromMilliseconds(1500),
        LastId = 9,
        Nodes =
        [
            new EngineNode(1, "alpha", 1, [IPAddress.Parse("10.0.0.11"), IPAddress.Parse("fd00::11")]),
            new EngineNode(9, "db.example.org", 0, [IPAddress.Parse("10.0.0.19")]),
        ],
    };

    [Fact]
    public void What_is_written_is_read_again_however_people_save_it()
    {
        var text = NodesFile.Write(s_list);
        foreach (var saved in (string[])[text, "\uFEFF" + text, text.Replace("\n", "\r\n"), text.TrimEnd()])
        {
            var (list, diagnostics) = Read(saved);
            Assert.Empty(diagnostics);
            Assert.Equal(s_list, list);
        }
    }

    [Fact]
    public void Little_has_to_be_said()
    {
        var (list, diagnostics) = Read("nodes { a { id = 1, addresses = 10.0.0.1 }, b { id = 3, addresses = [\"10.0.0.2\"] } }");
        Assert.Empty(diagnostics);
        Assert.Equal((1, NodeList.DefaultPort, 3u), (list!.Revision, list.Port, list.LastId));
        Assert.Equal(TimeSpan.FromSeconds(1), list.LostAfter);
    }

    [Theory]
    [InlineData("", "node list is empty")]
    [InlineData("nodes { }", "node list is empty")]
    [InlineData("nodes = 3", "'nodes' is a number")]
    [InlineData("node { a { id = 1 } }", "unknown key 'node'; did you mean nodes?")]
    [InlineData("nodes { a { id = 1 } }", "'a' has 0 addresses")]
    [InlineData("nodes { a { addresses = 10.0.0.1 } }", "id 0")]
    [InlineData("nodes { a { id = 1, addresses = 10.0.0 } }", "not an IP address")]
    [InlineData("nodes { a { id = 1, addresses = 0.0.0.0 } }", "not a unicast address")]
    [InlineData("nodes { a { id = x, addresses = 10.0.0.1 } }", "'id' is not a number")]
    [InlineData("nodes { a { id = 1, adresses = 10.0.0.1 } }", "did you mean addresses?")]
    [InlineData("nodes { a { id = 1, addresses = 10.0.0.1 }, b { id = 1, addresses = 10.0.0.2 } }", "two nodes have the id 1")]
    [InlineData("nodes { a { id = 1, addresses = 10.0.0.1 }, b { id = 2, addresses = 10.0.0.1 } }", "10.0.0.1 is listed twice")]
    [InlineData("nodes { a { id = 1, votes = 0, addresses = 10.0.0.1 } }", "no node has a quorum vote")]
    [InlineData("lost-after = 300, nodes { a { id = 1, addresses = 10.0.0.1 } }", "'lost-after' is not a duration")]
    [InlineData("lost-after = 300ms, nodes { a { id = 1, addresses = 10.0.0.1 } }", "at least three times the heartbeat setting")]
    [InlineData("port = 99999, nodes { a { id = 1, addresses = 10.0.0.1 } }", "port 99999 is invalid")]
    [InlineData("nodes { \"a b$\" { id = 1, addresses = 10.0.0.1 } }", "is not a valid name")]
    public void A_mistake_is_told_with_what_to_write(string text, string message)
    {
        var (list, diagnostics) = Read(text);
        Assert.Null(list);
        Assert.Contains(message, string.Join('\n', diagnostics), StringComparison.Ordinal);
        Assert.All(diagnostics, item => Assert.Equal("nodes.conf", item.At.File));
    }

    private static (NodeList? List, IReadOnlyList<Diagnostic> Diagnostics) Read(string text) =>
        NodesFile.Read("nodes.conf", Encoding.UTF8.GetBytes(text));
}
