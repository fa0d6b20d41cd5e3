using Ha.Actors.Replication;
using Ha.Daemon.Alerts;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;

namespace Ha.Daemon.Events;

/// <summary>Records what this node observes outside the log, sends the alerts for it, and commits it once the node has
/// quorum. Until both are done, an event stays in a file, so it survives a restart of the daemon.</summary>
/// <remarks>Only the observing node sends these alerts. The committed record produces an event on every node, but no
/// second alert.</remarks>
internal sealed class LocalEventLog : IDisposable
{
    /// <summary>The maximum number of pending events. Further ones are only logged, because the first events of an
    /// outage explain it.</summary>
    public const int Limit = 2000;

    private readonly Lock _gate = new();
    private readonly StateFile<List<PendingRecord>> _file;
    private readonly List<PendingRecord> _pending;
    private readonly Func<ReplicaView> _view;
    private readonly IAlertReceiver _receiver;
    private readonly Func<CibChange, Task<ChangeOutcome>> _propose;
    private readonly TimeProvider _time;
    private readonly Action<string> _warn;
    private readonly CancellationTokenSource _end = new();

    // The running loops: one for each recipient with pending alerts, and one that commits, under the empty key.
    private readonly HashSet<string> _loops = new(StringComparer.Ordinal);
    private readonly Dictionary<string, AlertCounts> _counts = new(StringComparer.Ordinal);
    private long _lastId;
    private bool _isSaveDue;

    // It starts with the first epoch, so that the last sign of an earlier boot is kept until it can be committed.
    private readonly SignOfLife _signOfLife;

    // True if the previous daemon reported lost quorum. The replica of this daemon will not report its return.
    private bool _hasInheritedOutage;

    public LocalEventLog(
        string directory, Func<ReplicaView> view, IAlertReceiver receiver,
        Func<CibChange, Task<ChangeOutcome>> propose, TimeProvider time, Action<string> warn)
    {
        (_view, _receiver, _propose, _time, _warn) = (view, receiver, propose, time, warn);
        _file = new(
            Path.Combine(directory, "local-events.json"), LocalJson.Default.ListPendingRecord, warn,
            "queue of this node's pending alerts and 'ha events' entries");
        _pending = _file.Load();
        _signOfLife = new(directory, HostBoot.CurrentName, time, warn);
        _hasInheritedOutage = _pending.Select(one => one.Details.GetValueOrDefault("desc"))
            .LastOrDefault(state => state is OutageEvents.QuorumLost or OutageEvents.QuorumRegained)
            is OutageEvents.QuorumLost;
        Inherited = [.. OpenConditions().Select(one => ConditionMachine.WithoutObserver(ChangeOf(one).Record))];
    }

    /// <inheritdoc cref="ConditionPorts.Inherited"/>
    public IReadOnlyList<ConditionRecord> Inherited { get; }

    /// <summary>What this node did since it left its epoch, and the failures that it has not committed yet.</summary>
    public LocalFacts Facts { get; private set; } = LocalFacts.None;

    /// <summary>The delivery counters of each alert.</summary>
    public IReadOnlyList<AlertCounts> Counts
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _counts.Values,
                    .. _pending.SelectMany(one => one.Recipients)
                        .Select(key => new AlertCounts(key[..key.LastIndexOf('/')], 0, 0, Waiting: 1)),
                ];
            }
        }
    }

    /// <summary>Returns the uncommitted events numbered above <paramref name="after"/>.</summary>
    public IReadOnlyList<EventReply> After(long after)
    {
        lock (_gate)
        {
            return [.. _pending.Where(one => !one.IsCommitted && one.Number > after)
                .Select(one => one.Record.ToEvent(_view().Self, one.Number))];
        }
    }

    /// <summary>Records an observation and starts sending its alerts. Does not block.</summary>
    public void Add(LocalEvent observed)
    {
        var view = _view();
        lock (_gate)
        {
            Facts = Facts.After(observed, view, _time.GetUtcNow().ToUnixTimeSeconds());
            _hasInheritedOutage &= observed is not LocalEvent.QuorumLost || view.IsActive;
            Add(OutageEvents.Of(observed, view), view);
        }
    }

    /// <summary>Records the beginning or the end of a condition that this node saw without quorum.</summary>
    public void Add(ConditionChange change) => Add(ConditionAlerts.LocalEventOf(change), _view());

    /// <summary>Records when a lost node was last heard.</summary>
    public void AddSilence(string node, DateTimeOffset since) => Add(
        new OutageEvent("member", node, "", $"{node} stopped responding", null) { Code = EventCodes.NodeSilent },
        _view(), since);

    private void AddLastSign(string node, DateTimeOffset at) => Add(
        new OutageEvent("member", node, "", $"{node} gave its last sign of life before its host failed", null)
        {
            Code = EventCodes.NodeLastSeen,
        },
        _view(), at);

    private void Add(OutageEvent happened, ReplicaView view, DateTimeOffset? earlier = null)
    {
        var (kind, node, resource, text, alert) = happened;
        lock (_gate)
        {
            if (_pending.Count >= Limit)
            {
                _warn($"This node's event queue is full, with {Limit} events waiting for quorum or alert delivery. Check 'ha status' and 'ha alerts test'. The following event is not recorded and sends no alert: {text}");
                return;
            }

            // Provisional numbers come from the end of the last log entry's range, which its own events do not reach.
            var first = ((view.CommitIndex + 1) * EventLog.NumbersPerChange) - Limit - 1;
            var number = view.IsActive ? 0 : _pending.Select(one => one.Number).Append(first).Max() + 1;
            _lastId = Math.Max(_lastId + 1, (long)(_time.GetUtcNow() - DateTimeOffset.UnixEpoch).TotalMicroseconds);
            var id = earlier is { } at ? (long)(at - DateTimeOffset.UnixEpoch).TotalMicroseconds : _lastId;
            _pending.Add(new PendingRecord(
                new LocalRecord(id, kind, node, resource, text) { Code = happened.Code }, number,
                IsCommitted: false, alert?.Kind ?? "",
                alert?.Details.ToDictionary(pair => pair.Key, pair => pair.Value) ?? [],
                [.. RecipientsOf(view).Where(to => alert is not null && AlertChecks.IsSubscribed(to.Alert, alert))
                    .Select(to => to.Key)]));
            SaveSoon();
            StartLoops(view);
        }
    }

    /// <summary>Shows a result in this node's status until it is committed.</summary>
    public void AddUncommitted(CibChange.RecordResult result)
    {
        lock (_gate)
        {
            Facts = Facts.WithUncommitted(result);
        }
    }

    /// <summary>Resumes pending work after the replica's state has changed. Does not block.</summary>
    public void OnStateChanged()
    {
        var view = _view();
        lock (_gate)
        {
            if (view.IsActive && _hasInheritedOutage)
            {
                _hasInheritedOutage = false;
                Add(new LocalEvent.QuorumRegained());
            }

            if (view.IsActive)
            {
                _ = _signOfLife.Start(at => AddLastSign(view.Self, at));
            }

            Facts = Facts.After(view);
            StartLoops(view);
        }
    }

    /// <summary>Cancels deliveries and stores the pending events.</summary>
    public void Dispose()
    {
        _end.Cancel();
        _signOfLife.Dispose();
        if (_lastId > 0 || _isSaveDue)
        {
            _file.Save(Snapshot);
        }

        _file.Close();
    }

    private static IEnumerable<(string Key, Alert Alert, string Recipient)> RecipientsOf(ReplicaView view) =>
        from alert in view.Cib.Configuration.Alerts
        from recipient in alert.Recipients.DefaultIfEmpty("").Distinct()
        select (DeliveryCursor.NameOf(alert, recipient), alert, recipient);

    private void StartLoops(ReplicaView view)
    {
        // The configuration is unknown until the daemon has read its log.
        var keys = view.CommitIndex == 0 ? [] : _pending.SelectMany(one => one.Recipients);
        foreach (var key in view.IsActive && _pending.Exists(one => !one.IsCommitted) ? keys.Append("") : keys)
        {
            if (_loops.Add(key))
            {
                _ = Task.Run(() => RunLoop(key));
            }
        }
    }

    private async Task RunLoop(string key)
    {
        var delay = DeliveryWorker.FirstDelay;
        while (!_end.IsCancellationRequested && Next(key) is { } next)
        {
            var isDone = false;
            try
            {
                isDone = key.Length == 0
                    ? await _propose(next.Record.ToChange(_view().Self)) is ChangeOutcome.Ok
                    : await Send(key, next, isRetry: delay > DeliveryWorker.FirstDelay);
            }
            catch (Exception e) when (!_end.IsCancellationRequested)
            {
                _warn($"Could not {(key.Length == 0 ? "record" : "send an alert for")} the event '{PlainText.Line(next.Record.Text)}', and will retry: {e.Message}");
            }

            if (isDone)
            {
                Complete(key, next.Record);
                delay = DeliveryWorker.FirstDelay;
                continue;
            }

            await Task.Delay(delay, _time, _end.Token);
            delay = DeliveryWorker.NextDelay(delay);
        }
    }

    // Returns the loop's next event. If there is none, the loop is unregistered under the same lock.
    private PendingRecord? Next(string key)
    {
        lock (_gate)
        {
            var next = _pending.Find(one =>
                key.Length == 0 ? !one.IsCommitted && _view().IsActive : one.Recipients.Contains(key));
            _ = next is null && _loops.Remove(key);
            return next;
        }
    }

    // Returns false if the delivery must be retried.
    private async Task<bool> Send(string key, PendingRecord pending, bool isRetry)
    {
        var (view, record) = (_view(), pending.Record);
        if (RecipientsOf(view).FirstOrDefault(to => to.Key == key) is not { Alert: { } alert } recipient)
        {
            return true;
        }

        var happened = new AlertEvent(pending.AlertKind, record.Node, ValueMap<string>.Of(pending.Details));
        var entry = new AlertEntry(
            AlertEntry.EndOf(pending.Number / EventLog.NumbersPerChange), happened, record.At, record.Id);
        var answer = await AlertReceivers.Guarded(
            () => _receiver.Send(AlertNotification.Of(alert, recipient.Recipient, entry, view.Cib), _end.Token),
            _end.Token);
        var isSent = answer.Error.Length == 0;
        var isOver = isSent || answer.IsFinal || _time.GetUtcNow() - record.At > alert.RetryFor;
        if (!isSent && (isOver || !isRetry))
        {
            _warn($"alert {alert.Id}: delivery failed ({answer.Error}). {(isOver ? "Giving up on" : "Will retry")} the alert for this event: {record.Text}");
        }

        lock (_gate)
        {
            _counts[alert.Id] = new AlertCounts(alert.Id, isSent ? 1 : 0, isOver && !isSent ? 1 : 0, 0)
                .Plus(_counts.GetValueOrDefault(alert.Id) ?? new AlertCounts(alert.Id, 0, 0, 0));
        }

        return isOver;
    }

    private void Complete(string key, LocalRecord record)
    {
        lock (_gate)
        {
            var index = _pending.FindIndex(one => one.Record == record);
            _pending[index] = key.Length == 0
                ? _pending[index] with { IsCommitted = true }
                : _pending[index] with { Recipients = [.. _pending[index].Recipients.Where(other => other != key)] };

            // An open condition stays in the file, so that the next daemon can end it.
            var open = OpenConditions().ToHashSet();
            _pending.RemoveAll(one => one is { IsCommitted: true, Recipients.Length: 0 } && !open.Contains(one));
            SaveSoon();
        }
    }

    private static ConditionChange ChangeOf(PendingRecord one) =>
        ConditionAlerts.ChangeOf(one.Record.Node, one.Details);

    private IEnumerable<PendingRecord> OpenConditions() => _pending.Where(one => one.AlertKind == ConditionAlerts.Kind)
        .GroupBy(one => ChangeOf(one).Record.Key, (_, same) => same.Last()).Where(one => !ChangeOf(one).IsOver);

    private void SaveSoon()
    {
        if (!_isSaveDue)
        {
            _isSaveDue = true;

            // Not on the thread pool, because the events that matter most occur while the disk hangs.
            _ = Task.Factory.StartNew(
                () => _file.Save(Snapshot), _end.Token, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
    }

    private List<PendingRecord> Snapshot()
    {
        lock (_gate)
        {
            _isSaveDue = false;
            return [.. _pending];
        }
    }
}
