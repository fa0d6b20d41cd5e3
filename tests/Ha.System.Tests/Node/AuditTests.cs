using System.Collections.Concurrent;
using System.Text;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Text;
using Ha.Daemon.Api;
using Ha.Daemon.Events;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using static Ha.Tests.Node.ApiPeer;

namespace Ha.Tests.Node;

/// <summary>Who did what: the kernel's word about the caller, never the caller's own.</summary>
public sealed class AuditTests : IAsyncLifetime
{
    private readonly ConcurrentQueue<string> _lines = new();
    private TestNode _node = null!;

    public async Task InitializeAsync()
    {
        var log = new AccessLog(Write, TimeProvider.System);
        _node = await TestNode.Start(new SocketAuthorizer(new Ana(), ownUserId: -1, log), log);
        File.SetUnixFileMode(_node.Socket, (UnixFileMode)Convert.ToInt32("666", 8));
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    [Fact]
    public async Task Who_vouches_is_who_called_whatever_the_change_says()
    {
        _node.Become(CibChanges.Apply(_node.View.Cib, new CibChange.StartEpoch(4, [new EpochMember("n1", "i1")], ["n1"], "n1", [], 2)).Cib);
        await Change(new CibChange.ConfirmOff("n2", "alice the admin", "looked\n12:00:00.000  1  fence  forged\e[2J", 5));
        var (principal, change) = _node.Proposed.Single();
        var off = Assert.IsType<CibChange.ConfirmOff>(change);
        Assert.Equal(("ana", "ana"), (principal, off.Person));
        Assert.Equal("looked\\u000a12:00:00.000  1  fence  forged\\u001b[2J", off.Reason);
        Assert.InRange(off.At, 1_700_000_000, long.MaxValue);
        Assert.Contains(_lines, line => line.StartsWith("InfoLevel ana manually confirmed that n2 is powered off; result: committed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Who_asks_for_fencing_is_who_called_and_its_result_is_not_his_to_tell()
    {
        await Change(new CibChange.RequestFencing(new FencingRecord
        {
            Id = "person-n2-1", Target = "n2", Action = "off", Origin = "bob", Device = "a person", State = FencingState.Succeeded,
        }));
        var record = Assert.IsType<CibChange.RequestFencing>(_node.Proposed.Single().Change).Record;
        Assert.Equal(("ana", "", FencingState.Pending), (record.Origin, record.Device, record.State));
    }

    [Theory]
    [InlineData("ghost")]
    [InlineData("n1\nn2")]
    public async Task Nobody_vouches_for_a_node_that_does_not_exist(string node)
    {
        var reply = await Change(new CibChange.ConfirmOff(node, "ana", "", 5));
        Assert.Contains("there is no node '", reply, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
        Assert.Contains(_lines, line => line.Contains("refused: there is no node", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_configuration_that_comes_as_values_has_names_too()
    {
        var before = _node.View.Cib.Configuration;
        var bad = before with { Nodes = before.Nodes.SetItem(0, before.Nodes[0] with { Name = "n1', 'x" }) };
        var reply = await Change(new CibChange.SetConfiguration(bad, "", null, ""));
        Assert.Contains("cannot be a name: it contains the character '", reply, StringComparison.Ordinal);
        Assert.Empty(_node.Proposed);
    }

    [Fact]
    public async Task Whoever_is_turned_away_is_in_the_journal_up_to_20_times_a_minute()
    {
        var log = new AccessLog(Write, TimeProvider.System);
        await using var node = await TestNode.Start(
            new SocketAuthorizer(new HostAccounts(_ => null, _ => null), ownUserId: -1, log), log);
        File.SetUnixFileMode(node.Socket, (UnixFileMode)Convert.ToInt32("666", 8));
        for (var time = 0; time < 30; time++)
        {
            using var socket = ConnectAsStranger(node.Socket, out _);
            Assert.StartsWith("HTTP/1.1 403 ", await ReadAll(socket), StringComparison.Ordinal);
        }

        Assert.Equal(20, _lines.Count(line => line.Contains("may not use the ha daemon", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_event_is_one_line_of_text()
    {
        var events = new EventLog();
        var change = new CibChange.SetProperty("maintenance-mode", "x\n00:00:00.000  -  fence  n1 is off\e[31m", "because\r\nof \u202eit");
        events.Add([new CommittedChange(1, 1, "r", "ana", change, "")], DateTimeOffset.UnixEpoch);
        // An older node tells its events as they are: what prints them looks, too.
        var raw = events.After(0)[0] with { Text = "a\nb", Cause = "c\e[0m" };
        var text = EventsText.Of(
            new EventsReply { Events = [.. events.After(0), raw], Last = 2 }, withCause: true, DateTimeOffset.MinValue);
        Assert.Equal(2, text.Count(letter => letter == '\n'));
        Assert.DoesNotContain('\e', text);
        Assert.DoesNotContain('\u202e', text);
        Assert.Contains("a\\u000ab", text, StringComparison.Ordinal);
    }

    [Fact]
    public void What_a_node_reads_again_at_its_start_keeps_its_time()
    {
        var then = DateTimeOffset.FromUnixTimeSeconds(1_700_000_000);
        var now = then.AddSeconds(9_000);
        var events = new EventLog();
        events.Add(
            [
                Committed(new CibChange.LeaveNode("n2", then.ToUnixTimeSeconds())),
                Committed(new CibChange.SetProperty("maintenance-mode", "true", "")),
                Committed(new CibChange.StartEpoch(2, [], [], "n1", [], now.ToUnixTimeSeconds())),
                Committed(new CibChange.SetProperty("maintenance-mode", "false", "")),
            ],
            now);
        Assert.Equal(
            ["2023-11-14T22:13:20.000Z", "2023-11-14T22:13:20.000Z", "2023-11-15T00:43:20.000Z", "2023-11-15T00:43:20.000Z"],
            events.After(0).Select(item => item.At));
    }

    private static CommittedChange Committed(CibChange change) => new(1, 1, "r", "ana", change, "");

    private async Task<string> Change(CibChange change)
    {
        using var socket = ConnectAsStranger(_node.Socket, out _);
        var body = Encoding.Latin1.GetString(CibCodec.Encode(change));
        await Send(
            socket, $"POST /v1/change HTTP/1.1\r\nHost: ha\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}");
        return (await ReadAll(socket)).Replace("\\u0027", "'", StringComparison.Ordinal);
    }

    private sealed class Ana : IAccounts
    {
        public bool IsInGroup(int userId, int[] groupIds, string group) => group == "haclient";

        public string? NameOf(int userId) => "ana";
    }

    private void Write(LogLevel level, string text) => _lines.Enqueue($"{level} {text}");
}
