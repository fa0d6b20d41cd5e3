using System.Globalization;
using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Api.Views;

/// <summary>Finds the outages in the events, by their codes. Pure functions.</summary>
internal static class IncidentView
{
    /// <summary>Returns the incidents, oldest first.</summary>
    /// <param name="resource">Selects the service of this resource; null for all services.</param>
    public static List<IncidentReply> Of(IEnumerable<EventReply> events, Configuration configuration, string? resource)
    {
        // A node commits what it has seen without quorum later, so the events are not in the order of time.
        var timed = events.Where(item => item.Code is not null)
            .Select(item => new TimedEvent(DateTimeOffset.Parse(item.At, CultureInfo.InvariantCulture), item))
            .OrderBy(one => one.At).ToList();
        var (all, open) = (new List<IncidentTimeline>(), new Dictionary<string, IncidentTimeline>());
        var losses = new Dictionary<string, List<TimedEvent>>();
        foreach (var one in timed)
        {
            if (one.Event.Code == EventCodes.ClusterRestarted)
            {
                ForgetOutlived(losses, one.At);
            }
            else if (one.IsOfNode)
            {
                AddNodeEvent(one, losses, open.Values);
            }
            else if (one.Step is not null && ServiceOf(configuration, one.Event) is { } service)
            {
                if (open.GetValueOrDefault(service) is { } current && current.Continues(one.At))
                {
                    current.Add(one);
                }
                else if (Begin(service, one, losses) is { } begun)
                {
                    all.Add(open[service] = begun);
                }
            }
        }

        DateBack(all, timed);
        var wanted = resource is null ? null : ServiceOf(configuration, resource) ?? resource;
        return [.. all.Where(one => (wanted ?? one.Service) == one.Service && IsOutage(configuration, one))
            .Where(one => !one.WasFalseAlarm).Select(one => one.ToReply())];
    }

    // The cluster ran on after it had noticed such a loss, so that is not the cause of the starts after the restart.
    private static void ForgetOutlived(Dictionary<string, List<TimedEvent>> losses, DateTimeOffset restartedAt) =>
        losses.Keys.Where(node => losses[node].Exists(
                one => one.Event.Code is EventCodes.NodeLost or EventCodes.NodeRebooted && one.At < restartedAt))
            .ToList().ForEach(node => losses.Remove(node));

    // Dates each service's first incident after a blackout from the start of that blackout. Both lists are sorted by
    // time.
    private static void DateBack(List<IncidentTimeline> incidents, List<TimedEvent> events)
    {
        var (later, dated) = (new Queue<IncidentTimeline>(incidents), new HashSet<string>());
        foreach (var (sign, restartedAt) in Blackouts.In(events))
        {
            dated.Clear();
            while (later.TryPeek(out var next) && next.Events[0].At <= restartedAt + IncidentTimeline.QuietTime)
            {
                if (later.Dequeue().Events[0].At > sign.At && dated.Add(next.Service))
                {
                    next.Events.Insert(0, sign);
                }
            }
        }
    }

    private static void AddNodeEvent(
        TimedEvent one, Dictionary<string, List<TimedEvent>> losses, IEnumerable<IncidentTimeline> open)
    {
        var node = one.Event.Node;
        if (one.Event.Code == EventCodes.NodeJoined)
        {
            // A node that was cut off has reported the others as lost, although they never left.
            var unconfirmed = losses.Keys.Where(
                other => losses[other].TrueForAll(loss => loss.Event.Code == EventCodes.NodeUnreachable));
            unconfirmed.Append(node).ToList().ForEach(name => losses.Remove(name));
            return;
        }

        // A node reports its reboot after it has joined, so that loss is over, and a later event begins another.
        if (losses.GetValueOrDefault(node) is null or [.., { Event.Code: EventCodes.NodeRebooted }])
        {
            losses[node] = [];
        }

        losses[node].Add(one);
        foreach (var incident in open.Where(incident => incident.IsDownAt(one.At)))
        {
            incident.Add(one);
        }
    }

    // A start without a failure is a failover only if a node has just been lost.
    private static IncidentTimeline? Begin(string service, TimedEvent one, Dictionary<string, List<TimedEvent>> losses)
    {
        var before = losses.Values.Where(loss => one.At - loss[^1].At <= IncidentTimeline.QuietTime)
            .SelectMany(loss => loss).OrderBy(earlier => earlier.At).ToList();
        var isFailure = one.Event.Code == EventCodes.OperationFailed;
        if (!isFailure && !one.IsFiring && (before.Count == 0 || one.Step != TimedEvent.Start))
        {
            return null;
        }

        var incident = new IncidentTimeline(service);
        (isFailure ? [] : before).ForEach(incident.Add);
        incident.Add(one);
        return incident;
    }

    // The other instances of a clone keep serving when one fails.
    private static bool IsOutage(Configuration configuration, IncidentTimeline incident) => incident.Events.Any(one =>
        one.IsFiring || one.Event.Code == EventCodes.ResourcePromoted
        || ServiceSet.Of(configuration, one.Event.Resource) is { IsClone: false });

    // The start of a replica serves no client.
    private static string? ServiceOf(Configuration configuration, EventReply item) =>
        item.Code is EventCodes.ResourceStarting or EventCodes.ResourceStarted or EventCodes.ResourceStopped
        && IsPromotable(ServiceSet.Of(configuration, item.Resource)) ? null : ServiceOf(configuration, item.Resource);

    private static string? ServiceOf(Configuration configuration, string resource)
    {
        var own = ServiceSet.Of(configuration, resource);
        var followed = own?.Followed.Select(id => ServiceSet.Of(configuration, id)).FirstOrDefault(IsPromotable);
        return (followed ?? own)?.Tops[0].Id;
    }

    private static bool IsPromotable(ServiceSet? service) => service?.Tops is [Clone { IsPromotable: true }];
}

/// <summary>An event, with its part in an incident.</summary>
internal sealed record TimedEvent(DateTimeOffset At, EventReply Event)
{
    public const string Start = "start", Alert = "alert", Detection = "detection";

    private const string Fencing = "fencing";

    public string? Step => Event.Code switch
    {
        EventCodes.NodeLastSeen => IncidentStepReply.LastSeen,
        EventCodes.OperationFailed or EventCodes.NodeSilent => "failure",
        EventCodes.NodeLost or EventCodes.NodeUnreachable or EventCodes.NodeRebooted => Detection,
        EventCodes.FencingRequested or EventCodes.FencingAttemptFailed => Fencing,
        EventCodes.NodeFenced or EventCodes.NodeConfirmedOff => Fencing,
        EventCodes.ResourceStopped => "stop",
        EventCodes.ResourceStarting or EventCodes.ResourceStarted or EventCodes.ResourcePromoted => Start,
        var code => code is not null && Incidents.IsServiceOutage(code) ? Alert : null,
    };

    /// <summary>The operation that has failed, or empty. The history has it only as the text's first word.</summary>
    public string FailedOperation => Event.Code == EventCodes.OperationFailed ? Event.Text.Split(' ', 2)[0] : "";

    public bool IsOfNode =>
        Step is Detection or Fencing || Event.Code is EventCodes.NodeJoined or EventCodes.NodeSilent;

    public bool IsFiring => Step == Alert && !Event.Text.StartsWith(ConditionChange.Resolved, StringComparison.Ordinal);
}
