using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.Health.Sources;

namespace Ha.Api.Views;

/// <summary>Collects the events of one incident, in the order of time.</summary>
internal sealed class IncidentTimeline(string service)
{
    /// <summary>An outage has an alert long before this, so a longer pause without one ends the incident.</summary>
    public static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_endDelay = TimeSpan.FromSeconds(ConditionMachine.EndDelaySeconds);

    private bool _isAlerted;
    private DateTimeOffset? _resolvedAt;

    // The last operation, if it was a successful start or promotion.
    private DateTimeOffset? _startedAt;

    public string Service => service;

    public List<TimedEvent> Events { get; } = [];

    public bool Continues(DateTimeOffset at) => _isAlerted || (_resolvedAt is null && at - Events[^1].At <= QuietTime);

    /// <summary>True if the service was only out of sight: the alert has ended although nothing has failed, been fenced
    /// or been started.</summary>
    public bool WasFalseAlarm => !_isAlerted && _resolvedAt is not null && Events.TrueForAll(one => one.IsOfNode
        ? one.Event.Code is not (EventCodes.NodeFenced or EventCodes.NodeConfirmedOff or EventCodes.NodeRebooted)
        : one.Event.Code == ResourceConditions.Down.Code) && Events.Exists(one => one.Step == TimedEvent.Detection);

    public bool IsDownAt(DateTimeOffset at) => _startedAt is null && Continues(at);

    public void Add(TimedEvent one)
    {
        if (one is { Step: TimedEvent.Alert, IsFiring: false })
        {
            (_isAlerted, _resolvedAt) = (false, one.At);
            return;
        }

        // The stop of a service that runs again belongs to a move.
        if (one.Event.Code == EventCodes.ResourceStopped && _startedAt is not null && !_isAlerted)
        {
            _resolvedAt = _startedAt;
            return;
        }

        _isAlerted |= one.IsFiring;
        if (!one.IsFiring && !one.IsOfNode)
        {
            _startedAt = one.Event.Code is EventCodes.ResourceStarted or EventCodes.ResourcePromoted ? one.At : null;
        }

        Events.Add(one);
    }

    public IncidentReply ToReply()
    {
        // A repeated start is shown at its last time, and any other repeated step at its first.
        var steps = (
            from one in Events.Index()
            where one.Item.Event.Code != EventCodes.ResourceStarting || one.Index == Events.Count - 1
            let item = one.Item.Event
            let code = one.Item.Step == TimedEvent.Detection ? EventCodes.NodeLost : item.Code
            group one by (code, item.Node, item.Resource, one.Item.FailedOperation, one.Item.IsFiring ? one.Index : 0)
                into same
            let shown = same.First().Item.Step == TimedEvent.Start ? same.Last() : same.First()
            let count = same.Key.code is EventCodes.NodeLost ? 1 : same.Count()
            orderby shown.Index
            select new Step(shown.Item.Step!, shown.Item.At, shown.Item.Event.Text, count)).ToList();
        var end = End();
        steps.AddRange(end is null ? [] : [end]);
        var replies = steps.Zip(steps.Prepend(steps[0]), (step, before) => new IncidentStepReply(
            step.Name, ReplyTime.Of(step.At), Math.Max(0, (step.At - before.At).TotalSeconds), step.Text, step.Count));
        return new IncidentReply(service, (end?.At - steps[0].At)?.TotalSeconds, [.. replies]);
    }

    private Step? End()
    {
        if (_isAlerted)
        {
            return null;
        }

        // An alert that lasted long after the start shows that something else has ended the outage.
        var endedAt = _resolvedAt - s_endDelay;
        if (_startedAt is { } started && (endedAt is null || endedAt - started <= s_endDelay))
        {
            return new Step("served", started, $"{service} serves its clients again", 1);
        }

        return endedAt is { } ended ? new Step("ended", ended, $"the outage of {service} has ended", 1) : null;
    }

    private sealed record Step(string Name, DateTimeOffset At, string Text, int Count);
}
