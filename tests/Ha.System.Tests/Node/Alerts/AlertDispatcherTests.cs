using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Resources.Proxy;
using Ha.Resources.Secrets;

namespace Ha.Tests.Node.Alerts;

public sealed class AlertDispatcherTests : IDisposable
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.FromUnixTimeSeconds(1_000_000_000);

    private readonly string _folder = Directory.CreateTempSubdirectory("alerts").FullName;
    private readonly List<string> _log = [];
    private readonly AlertReceivers _receivers = new(new SecretStore("/nonexistent", null), _ => { }, SiteProxy.None);
    private readonly AlertDispatcher _desk;
    private Cib _cib = Cib.Empty;
    private long _index;

    public AlertDispatcherTests() => _desk = new AlertDispatcher(
        null, _receivers, TimeProvider.System,
        text =>
        {
            lock (_log)
            {
                _log.Add(text);
            }
        },
        _ => Task.CompletedTask);

    public void Dispose()
    {
        _desk.Dispose();
        _receivers.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public void The_coordinator_calls_each_recipient_once_with_what_happened()
    {
        var alert = Program() with { Recipients = ["ana; touch $0.bad", "$(id)"] };
        Hear(alert, "n1", Epoch("n1", "n1", "n2"));
        Hear(alert, "n1", Result("start", 0, 0, null), Result("monitor", 0, 0, null));
        Hear(alert, "n1", Result("monitor", 7, 0, new OperationFailure(false)), Epoch("n1", "n1"));
        var lines = Wait(alert, 10);
        foreach (var recipient in alert.Recipients)
        {
            Assert.Equal(
                [
                    $"{recipient}|node|n1|member|||||", $"{recipient}|node|n2|member|||||",
                    $"{recipient}|resource|n2|ok|web|start|0|0|0",
                    $"{recipient}|resource|n2|it's gone|web|monitor|7|0|0", $"{recipient}|node|n2|lost|||||",
                ],
                lines.Where(line => line.StartsWith(recipient, StringComparison.Ordinal)));
        }

        Assert.Equal(10, lines.Count);
        Assert.False(File.Exists(alert.Path + ".bad"));
    }

    [Fact]
    public void A_coordinator_that_starts_anew_tells_nothing_of_who_was_there_all_the_time()
    {
        var alert = Program();
        _cib = CibChanges.Apply(_cib, Epoch("n1", "n1", "n2")).Cib;
        Hear(alert, "n1", Epoch("n1", "n1", "n2"), Epoch("n1", "n1"));
        Assert.Equal(["|node|n2|lost|||||"], Wait(alert, 1));
    }

    [Fact]
    public void Whoever_takes_over_from_a_lost_coordinator_tells_what_it_may_not_have_told()
    {
        var alert = Program();
        Hear(alert, "n2", Epoch("n2", "n1", "n2"), Result("stop", 1, 0, new OperationFailure(true)));
        Hear(alert, "n1", Epoch("n1", "n1"));
        Assert.Equal(
            [
                "|node|n1|member|||||", "|node|n2|member|||||", "|resource|n2|it's gone|web|stop|1|0|0",
                "|node|n2|lost|||||",
            ],
            Wait(alert, 4));
    }

    [Fact]
    public void A_program_that_fails_or_hangs_is_told_of_and_the_next_call_comes()
    {
        var alert = Program("[ \"$CRM_alert_node\" = n1 ] && exec sleep 1000; echo no mail server >&2; exit 3")
            with { Timeout = TimeSpan.FromSeconds(0.5) };
        Hear(alert, "n1", Epoch("n1", "n1", "n2"));
        Eventually.True(() => Log().Count >= 2);
        Assert.Equal(
            [
                $"alert ops: delivery failed ({alert.Path} timed out after 0.5 s and was killed). Giving up on the alert for this event: n1 is a member",
                $"alert ops: delivery failed ({alert.Path} exited with status 3: no mail server). Giving up on the alert for this event: n2 is a member",
            ],
            Log());
    }

    private List<string> Log()
    {
        lock (_log)
        {
            return [.. _log];
        }
    }

    private static CibChange.StartEpoch Epoch(string coordinator, params string[] ring) => new(
        1, ring.Select(node => new EpochMember(node, node)).ToValueList(), ring.ToValueList(), coordinator, [],
        s_now.ToUnixTimeSeconds());

    private static CibChange.RecordResult Result(
        string operation, int exitCode, int expected, OperationFailure? failure) => new(
            "n2", "web", new AgentName("ocf", "heartbeat", "nginx"), new HistoryEntry
        {
            Id = "web_last_0",
            Operation = operation,
            ExitCode = exitCode,
            ExitReason = exitCode == 0 ? "" : "it's gone",
            TransitionKey = $"1:{exitCode}:{expected}:{operation}",
        }, failure, s_now.ToUnixTimeSeconds());

    private Alert Program(string end = "")
    {
        const string body = """
            echo "$CRM_alert_recipient|$CRM_alert_kind|$CRM_alert_node|$CRM_alert_desc|$CRM_alert_rsc|$CRM_alert_task|$CRM_alert_rc|$CRM_alert_target_rc|$CRM_alert_interval" >> "$0.out"
            """;
        var path = Path.Combine(_folder, "alert");
        File.WriteAllText(path, $"#!/bin/sh\n{body}\n{end}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return new Alert { Id = "ops", Path = path };
    }

    private void Hear(Alert alert, string coordinator, params CibChange[] changes)
    {
        var before = _cib with { Configuration = _cib.Configuration with { Alerts = [alert] } };
        _cib = changes.Aggregate(before, (cib, change) => CibChanges.Apply(cib, change).Cib);
        var committed = changes.Select(change => new CommittedChange(1, ++_index, "", "n1", change, "")).ToValueList();
        _desk.OnCommitted(
            before, new ReplicaView("n1", _cib, new EpochState.Active(1, [], coordinator), _index, []), committed, s_now);
    }

    private static List<string> Wait(Alert alert, int lines)
    {
        var read = new List<string>();
        Eventually.True(
            () => File.Exists(alert.Path + ".out") && (read = [.. File.ReadAllLines(alert.Path + ".out")]).Count >= lines);
        return read;
    }
}
