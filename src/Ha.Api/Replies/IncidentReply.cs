namespace Ha.Api.Replies;

/// <summary>One outage of a service, as far as the events show it.</summary>
/// <param name="Service">The first top-level resource of the service.</param>
/// <param name="Seconds">The time from the first step to the end; omitted if the events show no end.</param>
/// <param name="Steps">What happened, oldest first.</param>
internal sealed record IncidentReply(string Service, double? Seconds, IReadOnlyList<IncidentStepReply> Steps);

/// <summary>One step of an incident.</summary>
/// <param name="Step">One of last-seen, failure, detection, fencing, alert, stop, start, served and ended.</param>
/// <param name="At">When it was reached.</param>
/// <param name="Seconds">The time since the step before it.</param>
/// <param name="Text">Its event.</param>
/// <param name="Count">How often it happened. Retries are shown once.</param>
internal sealed record IncidentStepReply(string Step, string At, double Seconds, string Text, int Count)
{
    /// <summary>The first step if all hosts have failed. The outage began at that time or a little later.</summary>
    public const string LastSeen = "last-seen";
}
