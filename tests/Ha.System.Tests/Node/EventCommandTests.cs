using System.Text.Json;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Daemon.Events;
using Ha.Health.Facts;
using Ha.History;
using Ha.InformationBase.ConfigFile;

namespace Ha.Tests.Node;

/// <summary>`ha events`: what the node remembers, and before that what its history has.</summary>
public sealed class EventCommandTests : IAsyncLifetime
{
    private static readonly DateTimeOffset s_now = TimeProvider.System.GetUtcNow();
    private static readonly DateTimeOffset s_before = new(2024, 2, 29, 23, 59, 58, 7, TimeSpan.Zero);

    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        _node = await TestNode.Start();
        _node.History.AddRange(
        [
            Kept(1, s_before, "op", "n1", "a", "a was started"),
            Kept(2, s_before.AddMinutes(1), "config", "", "b", "ana moves b") with { Who = "ana", Why = "disk" },
            Kept(3, s_now.AddHours(-2), "op", "n2", "a", "a is in both"),
        ]);
        _node.Add(EventConverter.Of(Kept(3, s_now.AddHours(-2), "op", "n2", "a", "a is in both")));
        _node.Add(EventConverter.Of(Kept(4, s_now, "op", "n2", "b", "b is new")));
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    [Theory]
    [InlineData("", "1 2 3 4")]
    [InlineData("--resource b", "2 4")]
    [InlineData("--node n2 --kind op", "3 4")]
    [InlineData("--since 3h", "3 4")]
    [InlineData("--since 1h", "4")]
    [InlineData("--since yesterday", "3 4")]
    [InlineData("--since -1Hour", "4")]
    [InlineData("--since 2024-01-01T16:00", "1 2 3 4")]
    [InlineData("--kind fence", "")]
    public async Task What_happened_before_the_program_began_is_there_too(string options, string expected)
    {
        string[] words = ["events", "--json", .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
        var (code, text, _) = await CommandLine.Run(_node, words);
        Assert.Equal(0, code);
        var reply = JsonSerializer.Deserialize(text, ReplyJson.Default.EventsReply)!;
        Assert.Equal(expected, string.Join(' ', reply.Events.Select(item => item.Number)));
        Assert.Equal(4, reply.Last);
    }

    [Fact]
    public async Task A_group_has_the_events_of_its_members()
    {
        var read = ClusterFileReader.ReadText("cluster.name = t\nresources.b.agent = \"ocf:lab:b\"\ngroups.g.members = [b]");
        _node.Become(_node.View.Cib with { Configuration = read.Configuration! });
        var (_, text, _) = await CommandLine.Run(_node, "events", "--json", "--resource", "g");
        var reply = JsonSerializer.Deserialize(text, ReplyJson.Default.EventsReply)!;
        Assert.Equal([2, 4], reply.Events.Select(item => item.Number));
    }

    [Fact]
    public void An_event_of_another_day_has_its_date_and_zone()
    {
        EventReply[] events =
        [
            EventConverter.Of(Kept(1, s_before, "config", "", "b", "ana moves b")),
            EventConverter.Of(Kept(2, s_before.AddSeconds(2), "op", "", "b", "b is new")),
        ];
        Assert.Equal(
            "2024-02-29 23:59:58.007Z  config   ana moves b\n00:00:00.007  op       b is new\n",
            EventsText.Of(new EventsReply { Events = events, Last = 2 }, withCause: false, s_before.AddMinutes(5)));
        Assert.Equal(
            "08:59:58.007  config   ana moves b\n09:00:00.007  op       b is new\n",
            EventsText.Of(
                new EventsReply { Events = events, Last = 2 }, withCause: false, s_before.AddMinutes(5),
                TimeZoneInfo.FindSystemTimeZoneById("Asia/Tokyo")));
    }

    [Fact]
    public async Task A_history_that_cannot_be_read_hides_nothing_that_is_known()
    {
        _node.History.Clear();
        _node.HistoryTrouble = "disk I/O error";
        var (code, text, error) = await CommandLine.Run(_node, "events");
        Assert.Equal(0, code);
        Assert.Contains("b is new", text, StringComparison.Ordinal);
        Assert.Equal("This list may lack older events: disk I/O error\n", error);
    }

    private static PastEvent Kept(
        long number, DateTimeOffset at, string kind, string node, string resource, string text) => new()
        {
            Number = number, At = at, Kind = kind, Node = node, Resource = resource, Text = text,
        };
}
