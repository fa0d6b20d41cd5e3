using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Ha.Api;
using Ha.Cli.Commands.Failover;
using Ha.Daemon.ClusterTests;

namespace Ha.Tests.Node;

/// <summary><c>ha test failover</c> against TCP and HTTP servers on the loopback address.</summary>
public sealed class ServiceFailoverTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);

    public ServiceFailoverTests() => _listener.Start();

    private int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public void Dispose() => _listener.Dispose();

    [Theory]
    [InlineData("....", true, 0, 0)]
    [InlineData("..xx..x.", true, 2, 3000)]
    [InlineData(".x..xxx", false, 2, 3000)]
    public void An_outage_lasts_from_one_success_to_the_next(string results, bool isGood, int outages, int longestMs)
    {
        var tally = new ServiceTally();
        foreach (var (index, result) in results.Index())
        {
            tally.Add(TimeSpan.FromSeconds(index), result == 'x' ? "refused" : null);
        }

        var reply = tally.Reply(null);
        Assert.Equal((isGood, outages, longestMs), (reply.Good, reply.Outages, (int)reply.LongestGapMs));
    }

    [Theory]
    [InlineData(0, 900, 1000, 1400)]
    [InlineData(2100, 0, 100, 2200, 2200, 2900)]
    public void Late_answers_are_an_outage_in_the_cluster_test(int longestMs, params int[] answersMs)
    {
        var answers = new AnswerPauses();
        Array.ForEach(answersMs, ms => answers.Add(TimeSpan.FromMilliseconds(ms)));
        Assert.Equal(longestMs, answers.Longest.TotalMilliseconds);
    }

    [Theory]
    [InlineData(3, "60s", ExitCode.Ok)]
    [InlineData(int.MaxValue, "100ms", ExitCode.Failed)]
    public async Task An_HTTP_service_must_recover(int failures, string settle, int expected)
    {
        _ = Serve(number => number == 0 || number > failures ? 200 : 503);
        var (code, output, _) = await CommandLine.Run(
            null, "test", "failover", $"http://127.0.0.1:{Port}/health", "--for", "1s", "--attempt", "30s", "--settle", settle, "--json");
        Assert.Equal(expected, code);
        using var reply = JsonDocument.Parse(output);
        Assert.Equal("HTTP status 503", reply.RootElement.GetProperty("errors")[0].GetProperty("text").GetString());
    }

    [Theory]
    [InlineData("true", ExitCode.Ok)]
    [InlineData("false", ExitCode.Failed)]
    public async Task A_TCP_service_is_watched_while_a_command_runs(string command, int expected)
    {
        var (code, output, _) = await CommandLine.Run(
            null, "test", "failover", "127.0.0.1", "--kind", "tcp", "--port", $"{Port}", "--run", command, "--run-after", "0s", "--then", "100ms", "--attempt", "30s");
        Assert.Equal(expected, code);
        Assert.StartsWith(expected == 0 ? "GOOD: No request failed." : "NOT TESTED: ", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_test_that_cannot_start_says_why()
    {
        _ = Serve(_ => 404);
        var (code, _, error) = await CommandLine.Run(null, "test", "failover", "127.0.0.1", "--kind", "http", "--port", $"{Port}");
        Assert.Equal(ExitCode.Unreachable, code);
        Assert.Contains("HTTP status 404", error, StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, (await CommandLine.Run(null, "test", "failover", "127.0.0.1", "--kind", "tcp")).Code);
        Assert.Contains(
            "redis, http, tcp, not 'ftp'", (await CommandLine.Run(null, "test", "failover", "127.0.0.1", "--kind", "ftp")).Error,
            StringComparison.Ordinal);
    }

    // Ends with an exception when the listener is disposed.
    private async Task Serve(Func<int, int> statusOf)
    {
        for (var number = 0; ; number++)
        {
            using var client = await _listener.AcceptSocketAsync();
            await client.ReceiveAsync(new byte[4096]);
            await client.SendAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 {statusOf(number)} X\r\nContent-Length: 0\r\n\r\n"));
        }
    }
}
