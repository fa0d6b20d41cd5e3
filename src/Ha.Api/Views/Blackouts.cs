using Ha.Health.Facts;

namespace Ha.Api.Views;

/// <summary>Finds the times in which no host ran, so that no node recorded the beginning of an outage.</summary>
internal static class Blackouts
{
    /// <summary>Returns the last sign of life before each, and the time of the cluster's restart.</summary>
    /// <param name="events">The events in the order of time.</param>
    public static IEnumerable<(TimedEvent LastSign, DateTimeOffset RestartedAt)> In(IEnumerable<TimedEvent> events)
    {
        var signs = new Dictionary<string, TimedEvent>();
        var workedAt = DateTimeOffset.MinValue;
        foreach (var one in events)
        {
            switch (one.Event.Code)
            {
                case EventCodes.NodeLastSeen:
                    signs[one.Event.Node] = one;
                    break;

                // The cluster has outlived that node.
                case EventCodes.NodeLost or EventCodes.NodeFenced or EventCodes.NodeConfirmedOff:
                case EventCodes.NodeRebooted:
                    signs.Remove(one.Event.Node);
                    break;

                // A node gives a sign only now and then, and an operation can be later.
                case EventCodes.ResourceStarting or EventCodes.ResourceStarted or EventCodes.ResourcePromoted:
                case EventCodes.ResourceStopped or EventCodes.OperationFailed:
                    workedAt = one.At;
                    break;
                case EventCodes.ClusterRestarted when signs.Values.MaxBy(sign => sign.At) is { } last:
                    yield return (last with { At = last.At > workedAt ? last.At : workedAt }, one.At);
                    signs.Clear();
                    break;
            }
        }
    }
}
