using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.Daemon.Events;
using Ha.History;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Microsoft.Extensions.Time.Testing;

namespace Ha.Tests.Node.Alerts;

/// <summary>The log, the nodes and the receivers that these tests play with.</summary>
public sealed partial class AlertTakeoverTests : IDisposable
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);
    private static readonly string[] s_recipients = ["ana@x", "ben@x", "http://x"];

    private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeSeconds(1_000_000_000));
    private readonly Receivers _receivers = new();
    private readonly Dictionary<string, AlertDispatcher> _desks = [];
    private readonly ChangeJournal _steps = new();
    private readonly List<string> _log = [];
    private readonly List<CommittedChange> _past = [];
    private readonly Dictionary<string, string> _incarnations = new() { ["n1"] = "in1", ["n2"] = "in2" };
    private Cib _cib = Cib.Empty with
    {
        Configuration = Configuration.Empty with
        {
            Alerts =
            [
                new Alert { Id = "ops", Path = Alert.Mail, Recipients = ["ana@x", "ben@x"], RetryFor = TimeSpan.FromDays(9) },
                new Alert
                {
                    Id = "chat", Path = Alert.Webhook, Recipients = ["http://x"], RetryFor = TimeSpan.FromMinutes(20),
                },
            ],
        },
    };

    private readonly Cib _first;
    private long _index;
    private bool _hasHistory = true;

    public AlertTakeoverTests()
    {
        _first = _cib;
        _steps.Add(ViewOf("n1"), [], _time.GetUtcNow());
        foreach (var node in (string[])["n1", "n2"])
        {
            Add(node);
        }
    }

    public void Dispose()
    {
        foreach (var desk in _desks.Values)
        {
            desk.Dispose();
        }
    }

    private static CibChange.RecordResult Failure(int number) => new(
        "n2", $"a{number}", new AgentName("ocf", "lab", "a"), new HistoryEntry
        {
            Id = "last", Operation = "start", ExitCode = 1, ExitReason = "no", TransitionKey = $"{number}:1:0:x",
        }, new OperationFailure(true), 0);

    private CibChange.StartEpoch Epoch(string coordinator, params string[] nodes) => new(
        1, nodes.Select(node => new EpochMember(node, _incarnations[node])).ToValueList(), nodes.ToValueList(),
        coordinator, [], _time.GetUtcNow().ToUnixTimeSeconds());

    private CibChange.ReportNode Report(string node) => new(node, _incarnations[node], [], _index, 1);

    private ReplicaView ViewOf(string node) => new(
        node, _cib,
        new EpochState.Active(1, [], _cib.Status.Nodes.FirstOrDefault(one => one.Id == _cib.Status.CoordinatorId)?.Name ?? ""),
        _index, []);

    private static void Until(Func<bool> condition) => Eventually.True(condition);

    private void Say(string text)
    {
        lock (_log)
        {
            _log.Add(text);
        }
    }

    private List<string> Log()
    {
        lock (_log)
        {
            return [.. _log];
        }
    }

    private Task<bool> Mark(string node, string text)
    {
        Commit(new CibChange.SetAttribute(node, DeliveryCursor.Attribute, text, false, ""));
        return Task.FromResult(true);
    }

    // The cluster knows that all but one receiver have everything, and that one what came first.
    private bool IsMarked(long last, string node = "n1") => DeliveryCursor.Of(_cib.Status.Find(node)!) is { } mark
        && mark.DefaultPosition >= last * 1000 && mark.LaggingPositions.Count == 1
        && mark.LaggingPositions.Values.Single() / 1000 == 1;

    private long Commit(params CibChange[] changes)
    {
        lock (_desks)
        {
            var now = _time.GetUtcNow();
            var dated = changes.Select(change => change is CibChange.RecordResult result
                ? result with { At = now.ToUnixTimeSeconds() } : change).ToList();
            var before = _cib;
            _cib = dated.Aggregate(_cib, (cib, change) => CibChanges.Apply(cib, change).Cib);
            var committed = dated.Select(change => new CommittedChange(1, ++_index, "", "n1", change, "")).ToValueList();
            _past.AddRange(committed);
            _steps.Add(ViewOf("n1"), committed, now);
            foreach (var (node, desk) in _desks)
            {
                desk.OnCommitted(before, ViewOf(node), committed, now);
            }

            return _index;
        }
    }

    private void Add(string node) => _desks.Add(node, new AlertDispatcher(
        _hasHistory ? new AlertReplay((query, _) => Task.FromResult(new HistoryAnswer(Steps(query), "")), _time) : null,
        new Cable(node, _receivers), _time, Say, text => Mark(node, text)));

    private IReadOnlyList<HistoryItem> Steps(HistoryQuery query)
    {
        lock (_desks)
        {
            return
            [
                .. _steps.After(-1).Where(step => step.Number > query.Above && step.Number < query.Below)
                    .Where(query.IsWanted).TakeLast(query.Max),
            ];
        }
    }

    // Its program is another one, and has the end of the log.
    private void PowerOn(string node, int kept = int.MaxValue)
    {
        lock (_desks)
        {
            _receivers.PlugIn(node);
            _incarnations[node] += "x";
            Add(node);
            var before = _past.SkipLast(kept)
                .Aggregate(_first, (cib, committed) => CibChanges.Apply(cib, committed.Change).Cib);
            _desks[node].OnCommitted(
                before, ViewOf(node) with { Epoch = new EpochState.Inactive("it boots", false, TimeSpan.Zero) },
                _past.TakeLast(kept).ToValueList(), _time.GetUtcNow());
        }
    }

    // It hears no more; this is what it knows.
    private (Cib Cib, long Index) Cut(string node)
    {
        lock (_desks)
        {
            _desks.Remove(node);
            return (_cib, _index);
        }
    }

    private void PowerOff(string node)
    {
        lock (_desks)
        {
            _receivers.Unplug(node);
            _desks.Remove(node, out var desk);
            desk!.Dispose();
        }
    }

    // Time goes on in small steps, until a state is there; then the rest of the time.
    private void Pass(TimeSpan length, Func<bool> condition)
    {
        var step = TimeSpan.FromMilliseconds(Math.Max(500, length.TotalMilliseconds / 100));
        for (var passed = TimeSpan.Zero; passed < length; passed += step)
        {
            _time.Advance(step);
            Thread.Yield();
        }

        Eventually.True(
            () =>
            {
                if (condition())
                {
                    return true;
                }

                _time.Advance(TimeSpan.FromMilliseconds(100));
                Thread.Yield();
                return false;
            },
            "the condition while the clock advances", interval: TimeSpan.FromMilliseconds(1));
    }

    private sealed class Cable(string node, Receivers receivers) : IAlertReceiver
    {
        public Task<DeliveryResult> Send(AlertNotification notice, CancellationToken cancel) =>
            Task.FromResult(receivers.Tell(node, notice));
    }

    private sealed class Receivers
    {
        private readonly Lock _gate = new();
        private readonly Dictionary<string, List<string>> _got = [];
        private readonly HashSet<string> _unplugged = [];

        public System.Collections.Concurrent.ConcurrentBag<string> Dead { get; } = [];

        public void Unplug(string node)
        {
            lock (_gate)
            {
                _unplugged.Add(node);
            }
        }

        public void PlugIn(string node)
        {
            lock (_gate)
            {
                _unplugged.Remove(node);
            }
        }

        public DeliveryResult Tell(string node, AlertNotification notice)
        {
            lock (_gate)
            {
                if (_unplugged.Contains(node) || Dead.Contains(notice.Recipient)
                    || notice.Alert.Parameters.GetValueOrDefault("server") == "wrong")
                {
                    return new DeliveryResult("dead", IsFinal: false);
                }

                if (!_got.TryGetValue(notice.Recipient, out var list))
                {
                    _got.Add(notice.Recipient, list = []);
                }

                list.Add(AlertText.Of(notice.Event));
                return DeliveryResult.Delivered;
            }
        }

        public int Count(string recipient) => Of(recipient).Count;

        public IReadOnlyList<string> Of(string recipient)
        {
            lock (_gate)
            {
                return [.. _got.GetValueOrDefault(recipient) ?? []];
            }
        }
    }
}
