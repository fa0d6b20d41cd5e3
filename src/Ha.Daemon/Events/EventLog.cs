using System.Globalization;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Procedures;
using Ha.Api.Replies;
using Ha.Databases;
using Ha.Health;
using Ha.Health.Alerts;
using Ha.Health.Facts;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Daemon.Events;

/// <summary>The in-memory log behind <c>ha events</c>. Events are derived from committed changes, so all nodes show the
/// same ones.</summary>
internal sealed class EventLog
{
    /// <summary>The maximum number of events in memory.</summary>
    public const int Limit = 10_000;

    /// <summary>The size of the range of event numbers reserved for each log entry. An event's number is its log index
    /// times this constant, plus its position among that entry's events. The number is therefore the same on every node
    /// and across restarts.</summary>
    public const long NumbersPerChange = 10_000;

    private readonly Lock _gate = new();
    private readonly Queue<EventReply> _events = new();
    private readonly Dictionary<(string Node, string Resource), HistoryEntry> _lastResults = [];
    private Dictionary<(long Number, string Kind), string> _storedTimes = [];
    private long _last;
    private readonly EventTimes _times = new();
    private readonly MembershipEvents _members = new();

    // Local events that occurred before the first committed change. They wait here until they can be numbered.
    private readonly Queue<(EventReply Item, DateTimeOffset At)> _early = new();

    /// <summary>Returns the events numbered above <paramref name="after"/>, oldest first.</summary>
    public IReadOnlyList<EventReply> After(long after)
    {
        lock (_gate)
        {
            return [.. _events.Where(item => item.Number > after)];
        }
    }

    /// <summary>Returns a one-line description of a user's change, for the journal.</summary>
    public static string Describe(string principal, CibChange change) =>
        EventsOf(new CommittedChange(0, 0, "", principal, change, ""), "a node").FirstOrDefault()?.Text
            ?? $"{principal}: {(change is CibChange.SetAttribute set ? Describe(set) : change.GetType().Name)}";

    /// <summary>Adds the events of committed changes.</summary>
    /// <param name="changes">The changes.</param>
    /// <param name="at">The current wall-clock time. Old changes that are replayed at startup keep their own
    /// timestamps.</param>
    /// <param name="before">The status before the changes; null if unknown.</param>
    /// <param name="clockOffset">This host's wall clock minus the cluster clock, which timestamps the changes.</param>
    public void Add(
        ValueList<CommittedChange> changes, DateTimeOffset at, Status? before = null, TimeSpan clockOffset = default)
    {
        lock (_gate)
        {
            _members.Begin(before ?? Status.Empty, changes);
            var traffic = new TrafficEvents(before ?? Status.Empty);
            foreach (var committed in changes.Where(committed => committed.Refusal.Length == 0))
            {
                var happened = _times.Of(committed, at, clockOffset);
                _last = Math.Max(_last, (committed.Index * NumbersPerChange) - 1);
                if (LocalRecord.Of(committed.Change) is { } local)
                {
                    AddOnce(local.ToEvent(((CibChange.SetAttribute)committed.Change).Node, 0), local.At);
                    continue;
                }

                if (committed.Change is CibChange.ForgetHistory { OperationKey: null } forget)
                {
                    _lastResults.Remove((forget.Node, forget.ResourceId));
                }

                if (committed.Change is CibChange.RecordResult result && IsRepeated(result))
                {
                    continue;
                }

                var items = EventsOf(committed, FencingTargetOf(committed.Change, changes, before))
                    .Concat(traffic.Of(committed.Change)
                        .Select(one => New("op", one.Text) with { Node = one.Node, Resource = one.Resource }))
                    .Concat(_members.SummaryOf(committed.Change).Select(text => New("member", text)))
                    .Concat(_members.Of(committed.Change)
                        .Select(news => New("member", news.Text) with { Node = news.Node, Code = news.Code }));
                foreach (var item in items.Take((int)NumbersPerChange))
                {
                    var (who, why) = (EventOrigin.AuthorOf(committed), EventOrigin.ReasonOf(committed.Change));
                    Add(item with { Who = who.Account, Login = who.Login, Why = why }, happened);
                }
            }

            while (_last > 0 && _early.TryDequeue(out var early))
            {
                Add(early.Item, early.At);
            }
        }
    }

    /// <summary>Updates the membership tracking from changes that predate this daemon run, without adding events. Their
    /// events are already in the history.</summary>
    public void ReplayMembership(ValueList<CommittedChange> changes, Status before)
    {
        lock (_gate)
        {
            _members.Begin(before, changes);
            foreach (var committed in changes.Where(committed => committed.Refusal.Length == 0))
            {
                _members.Of(committed.Change);
            }
        }
    }

    /// <summary>Adds an event that is local to this node.</summary>
    public void Add(string kind, string text, DateTimeOffset at)
    {
        lock (_gate)
        {
            if (_last > 0)
            {
                Add(New(kind, text), at);
            }
            else
            {
                _early.Enqueue((New(kind, text), at));
            }
        }
    }

    /// <summary>Inserts events that this node missed while it was offline and has since received from its peers. Events
    /// outside the range held in memory are ignored.</summary>
    public void Backfill(IEnumerable<EventReply> received)
    {
        lock (_gate)
        {
            var known = _events.Select(item => item.Number).ToHashSet();
            var missing = received.Where(item => _events.TryPeek(out var first) && item.Number > first.Number
                && item.Number < _last && !known.Contains(item.Number)).ToList();
            if (missing.Count > 0)
            {
                var all = _events.Concat(missing).OrderBy(item => item.Number).TakeLast(Limit).ToList();
                _events.Clear();
                all.ForEach(_events.Enqueue);
            }
        }
    }

    /// <summary>Takes the times of the events that an earlier daemon has stored. The last entries of the log are
    /// committed again after a restart, because a node does not write down each commit at once.</summary>
    public void KeepTimes(IEnumerable<EventReply> stored)
    {
        lock (_gate)
        {
            _storedTimes = stored.ToDictionary(item => (item.Number, item.Kind), item => item.At);
            var all = _events.Select(WithStoredTime).ToList();
            _events.Clear();
            all.ForEach(_events.Enqueue);
        }
    }

    private EventReply WithStoredTime(EventReply item) =>
        _storedTimes.TryGetValue((item.Number, item.Kind), out var at) ? item with { At = at } : item;

    // An executor sends a result again if the epoch ends before the outcome is known.
    private bool IsRepeated(CibChange.RecordResult result)
    {
        var isRepeated = _lastResults.GetValueOrDefault((result.Node, result.ResourceId)) == result.Entry;
        _lastResults[(result.Node, result.ResourceId)] = result.Entry;
        return isRepeated && result.Entry.Interval == TimeSpan.Zero;
    }

    // A node commits a local event again if the outcome of its first attempt was unknown.
    private void AddOnce(EventReply item, DateTimeOffset at)
    {
        if (!_events.Any(known => known.At == item.At && known.Text == item.Text))
        {
            Add(item, at);
        }
    }

    private void Add(EventReply item, DateTimeOffset at)
    {
        _events.Enqueue(WithStoredTime(item with { Number = ++_last, At = ReplyTime.Of(at) }));
        if (_events.Count > Limit)
        {
            _events.Dequeue();
        }
    }

    private static string Shown(ValueList<NameValue> attributes) =>
        string.Join(", ", attributes.Select(pair => $"{pair.Name} = {pair.Value ?? "none"}"));

    // Names the node that a fencing result is about. The result itself has only the ID of its request.
    private static string FencingTargetOf(CibChange change, ValueList<CommittedChange> batch, Status? before) =>
        change is not CibChange.RecordFencing done ? ""
        : batch.Select(one => one.Change).OfType<CibChange.RequestFencing>().Select(request => request.Record)
            .Concat((before ?? Status.Empty).Fencing).FirstOrDefault(record => record.Id == done.RequestId)?.Target
            ?? $"a node (request {done.RequestId})";

    private static IEnumerable<EventReply> EventsOf(CommittedChange committed, string fenced) => committed.Change switch
    {
        CibChange.SetConfiguration set => [New("config", $"{committed.Principal} applied a configuration{ReasonSuffix(set.Reason)}")],
        CibChange.SetAttribute set when set.IsPermanent =>
            [New("config", $"{committed.Principal} {Describe(set)}{ReasonSuffix(set.Reason)}") with { Node = set.Node }],
        CibChange.SetAttribute { Value: { } text } set
            when AgentAttributes.ResourceOfFailover(set.Name, BuiltInAgents.Catalog.Types) is { } resource =>
            [New("op", $"{resource} on {set.Node}: {text}") with { Node = set.Node, Resource = resource }],
        CibChange.SetMeta { Name: RestartRequests.Attribute, Value: null } => [],
        CibChange.SetMeta { Name: RestartRequests.Attribute } set =>
            [New("config", $"{committed.Principal} requested a restart of {set.ResourceId}{ReasonSuffix(set.Reason)}")
                with { Resource = set.ResourceId }],
        CibChange.SetMeta set =>
            [New("config", $"{committed.Principal} set {set.Name} of {set.ResourceId} to {Shown(set.Name, set.Value) ?? "its default"}{ReasonSuffix(set.Reason)}")
                with { Resource = set.ResourceId }],
        CibChange.SetProperty { Name: MemberList.Option or PatchLock.Option } set =>
            set.Reason.Length == 0 ? [] : [New("config", $"{committed.Principal} {set.Reason}")],
        CibChange.SetProperty set when DatabaseNames.IsObservation(set.Name) => [],
        CibChange.SetProperty set when JsonRecords.Includes(set.Name) => OfRecord(committed.Principal, set),
        CibChange.SetProperty set =>
            [New("config", $"{committed.Principal} set {set.Name} to {Shown(set.Name, set.Value) ?? "its default"}{ReasonSuffix(set.Reason)}")],
        CibChange.SetTicket set =>
            [New("config", $"{committed.Principal} changed ticket {set.Id}: {Shown(set.Attributes)}{ReasonSuffix(set.Reason)}")],
        CibChange.RequestMove { Reason: RestartRequests.MoveReason } => [],
        CibChange.RequestMove move =>
            [New("config", $"{committed.Principal} requested a move of {move.ResourceId}{(move.ToNode is null ? " to another node" : $" to {move.ToNode}")}{ReasonSuffix(move.Reason)}")
                with { Resource = move.ResourceId }],
        CibChange.Cleanup cleanup =>
            [New("config", $"{committed.Principal} cleaned up {cleanup.ResourceId ?? "all failures"}{ReasonSuffix(cleanup.Reason)}")
                with { Resource = cleanup.ResourceId ?? "" }],
        CibChange.ForgetFailures forget => [OfForgotten(forget)],
        CibChange.StartEpoch or CibChange.ReportNode => [],
        CibChange.LeaveNode leave => [New("member", $"{leave.Node} left cleanly") with { Node = leave.Node, Code = EventCodes.NodeLeft }],
        CibChange.RequestFencing request =>
            [New("fence", $"fencing of {request.Record.Target} requested{EventOrigin.ByLogin(committed)}: {request.Record.Reason}")
                with { Node = request.Record.Target, Code = EventCodes.FencingRequested }],
        CibChange.RecordFencing { State: FencingState.Succeeded } done =>
            [New("fence", $"fencing of {fenced} succeeded using {done.Device}") with { Node = fenced, Code = EventCodes.NodeFenced }],
        CibChange.RecordFencing done =>
            [New("fence", $"fencing of {fenced} failed: {done.Error}") with { Node = fenced, Code = EventCodes.FencingAttemptFailed }],
        CibChange.ConfirmOff confirm =>
            [New("fence", AlertChecks.TextOf(confirm with { Person = EventOrigin.AuthorOf(committed).Text }))
                with { Node = confirm.Node, Code = EventCodes.NodeConfirmedOff }],
        _ => OfOperations(committed.Change),
    };

    private static IEnumerable<EventReply> OfRecord(string principal, CibChange.SetProperty set)
    {
        if (ConditionChange.Of(set) is { Record: var record } change)
        {
            var resource = record.Subject == record.Node ? "" : record.Subject;
            var item = New(ConditionAlerts.Kind, change.Text);
            return [item with { Code = record.Code, Node = record.Node, Resource = resource }];
        }

        if (Acknowledgment.Of(set) is { Key: var key })
        {
            var verb = set.Value is null ? "ended the acknowledgment of" : "acknowledged";
            return [New("config", $"{principal} {verb} {key}{ReasonSuffix(set.Reason)}")];
        }

        if (RecordKeys.Procedures.Includes(set.Name) && Procedure.Parse(set.Value) is { } next)
        {
            return TextOf(principal, Procedure.Parse(set.Seen), next) is not { } text ? []
                : [New("config", text + ReasonSuffix(set.Reason)) with { Code = $"procedure-{next.State}", Node = next.Node, Resource = next.Resource }];
        }

        return ActionOf(set) is { } action ? [New("config", $"{principal} {action}")] : [];
    }

    // Only an administrator's change of a record has a reason.
    private static string? ActionOf(CibChange.SetProperty set) => set switch
    {
        { Name: ClockCorrection.Option, Value: not null } => $"corrected the cluster clock{ReasonSuffix(set.Reason)}",
        { Reason: "" } => null,
        _ when WebRecords.HoldsTokens(set.Name) => set.Reason,
        _ => $"changed the record {set.Name}{ReasonSuffix(set.Reason)}",
    };

    private static string? TextOf(string principal, Procedure? before, Procedure next) => next switch
    {
        { State: ProcedureStates.Canceling } => next.Error.Length > 0 ? null : $"{principal} canceled {next.Key}",
        _ when before?.Id != next.Id => $"{principal} started {next.Key}",
        _ when ProcedureRules.TextOf(before) == ProcedureRules.TextOf(next) => null,
        _ => $"{next.Key}: {ProcedureRules.TextOf(next)}",
    };

    // True if a probe found the resource already running. This is reported as an event, so that it is clear where a
    // second copy came from if the cluster later stops both.
    private static bool IsFoundRunning(CibChange.RecordResult result) => result is
    {
        Failure: null,
        Entry: { Operation: OperationName.Monitor, Status: OperationStatus.Done, ExitCode: 0 or 8 } entry,
    } && entry.Interval == TimeSpan.Zero;

    private static bool IsReportable(CibChange.RecordResult result) =>
        HasFailed(result) || result.Entry.Operation != OperationName.Monitor;

    // A failed probe raises no fail count, but causes a recovery. One that only finds the software missing does not.
    private static bool HasFailed(CibChange.RecordResult result) => result.Failure is not null
        || result.Entry is { Status: OperationStatus.Timeout }
            or { IsProbe: true, Status: OperationStatus.Error, ExitCode: not OcfExit.NotInstalled };

    private static EventReply OfResult(CibChange.RecordResult result)
    {
        var entry = result.Entry;
        var seconds = (entry.ExecTimeMs / 1000.0).ToString("0.000", CultureInfo.InvariantCulture);
        var end = !HasFailed(result)
            ? $"ok {seconds}s"
            : entry.Status == OperationStatus.Timeout && entry.ExitReason.Contains("timed out", StringComparison.Ordinal)
                ? $"failed: {entry.ExitReason}"
            : $"failed: {(entry.Status == OperationStatus.Timeout ? "timed out" : $"exit code {entry.ExitCode}")}"
                + (entry.ExitReason.Length > 0 ? $", {entry.ExitReason}" : "");
        var parts = entry.TransitionKey.Split(':');
        return New("op", $"{Ha.Policy.Reloads.ActionOf(entry)} {result.ResourceId} on {result.Node} {end}") with
        {
            Node = result.Node,
            Resource = result.ResourceId,
            Transition = parts.Length > 3 ? parts[3] : "",
            Code = HasFailed(result) ? EventCodes.OperationFailed : entry.Operation switch
            {
                OperationName.Start => EventCodes.ResourceStarted,
                OperationName.Promote => EventCodes.ResourcePromoted,
                OperationName.Stop => EventCodes.ResourceStopped,
                _ => null,
            },
        };
    }

    private static IEnumerable<EventReply> OfOperations(CibChange change) => change switch
    {
        CibChange.RecordIntent intent => intent.Operations
            .Where(operation => operation.Entry.Interval == TimeSpan.Zero
                && operation.Entry.Operation != OperationName.Monitor)
            .Select(operation => New("plan", $"{operation.Entry.Operation} {operation.ResourceId} on {operation.Node}") with
            {
                Node = operation.Node,
                Resource = operation.ResourceId,
                Transition = intent.TransitionId,
                Code = operation.Entry.Operation == OperationName.Start ? EventCodes.ResourceStarting : null,
            }),
        CibChange.RecordResult result when IsFoundRunning(result) =>
            [New("op", $"{result.ResourceId} was found running on {result.Node}") with
            {
                Node = result.Node,
                Resource = result.ResourceId,
            }],
        CibChange.RecordResult result when IsReportable(result) => [OfResult(result)],
        CibChange.TakeRole take =>
            [New("op", $"virtual router {take.ResourceId} became active on {take.Node} through a VRRP election: {take.Reason}") with
            {
                Node = take.Node,
                Resource = take.ResourceId,
            }],
        _ => [],
    };

    private static EventReply OfForgotten(CibChange.ForgetFailures forget) =>
        New("op", $"the fail count of {forget.ResourceId} on {forget.Node} was cleared") with
        {
            Node = forget.Node,
            Resource = forget.ResourceId,
        };

    private static string Describe(CibChange.SetAttribute set) => (set.Name, set.Value) switch
    {
        (AttributeName.Standby, null) => $"undrained {set.Node} (took it out of standby)",
        (AttributeName.Standby, _) when BooleanText.IsTrue(set.Value) => $"drained {set.Node} (put it in standby)",
        (AttributeName.Maintenance, null) => $"took {set.Node} out of maintenance mode",
        (AttributeName.Maintenance, _) => $"put {set.Node} into maintenance mode",
        (Ha.Policy.Live.ShutdownLocks.Attribute, null) => $"released the shutdown locks of {set.Node}",
        (Ha.Policy.Live.ShutdownLocks.Attribute, { } locks) =>
            $"recorded a shutdown-lock for {string.Join(", ", locks.Split(' ').Skip(1))}, which will not start on another node while {set.Node} is shut down and the lock lasts",
        (_, null) => $"removed the attribute {set.Name} of {set.Node}",
        _ => $"set the node attribute {set.Name} of {set.Node} to {Shown(set.Name, set.Value)}",
    };

    private static string? Shown(string name, string? value) =>
        value is null ? null : SecretChecks.Masked(name, value);

    private static string ReasonSuffix(string reason) => reason.Length == 0 ? "" : $"; reason: \"{reason}\"";

    private static EventReply New(string kind, string text) => new()
    {
        Number = 0,
        At = "",
        Kind = kind,
        Transition = "",
        Node = "",
        Resource = "",
        Text = PlainText.Line(text),
        Cause = "",
    };
}
