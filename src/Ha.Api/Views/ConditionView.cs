using Ha.Api.Replies;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;

namespace Ha.Api.Views;

/// <summary>Puts conditions and the agents' messages into replies.</summary>
internal static class ConditionView
{
    /// <summary>Returns the conditions of a node, or of a resource and its members, together with their causes. Returns
    /// null if there are none.</summary>
    public static List<ConditionReply>? About(string name, HealthInput input)
    {
        var subjects = input.Cib.Configuration.Resources.SelectMany(ResourceTree.Of).Where(one => one.Id == name)
            .SelectMany(ResourceTree.Of).Select(one => one.Id).Append(name).ToHashSet(StringComparer.Ordinal);
        var all = Conditions.Of(input);
        var keys = all.Where(one => subjects.Contains(one.Subject)).SelectMany(one => new[] { one.Key, one.Cause })
            .ToHashSet();
        return keys.Count == 0 ? null : Replies(all.Where(one => keys.Contains(one.Key)), input.Cib.Configuration);
    }

    /// <summary>Returns the conditions with the times and acknowledgments that the CIB has for them.</summary>
    public static List<ConditionReply> Replies(IEnumerable<Condition> conditions, Configuration configuration)
    {
        var correction = ClockCorrection.Of(configuration);
        var reported = ConditionRecord.AllOf(configuration);
        var incidents = new Incidents(configuration, [], reported);
        var since = reported.SelectMany(one => new[] { one.Key, incidents.IdOf(one) }, (one, id) => (id, one.Since))
            .ToLookup(one => one.id, one => one.Since + correction);
        var acknowledged = Acknowledgment.AllOf(configuration).Select(one => one.Key).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. conditions.Select(one => new ConditionReply
            {
                Key = one.Key,
                Code = one.Kind.Code,
                Subject = one.Subject,
                Severity = Verdict.NameOf(one.Kind.Severity),
                Since = since[incidents.IdOf(one)].Concat(since[one.Cause ?? ""])
                    .Select(at => ReplyTime.Of(DateTimeOffset.FromUnixTimeSeconds(at))).FirstOrDefault(),
                Cause = one.Cause,
                Accepted = one.Kind.IsChosen || (!one.IsOutage && acknowledged.Overlaps([one.Key, one.Cause ?? ""])),
                Text = one.Text,
                Next = one.Next,
            }),
        ];
    }

    /// <summary>Appends the agent messages for a resource to a <c>ha why</c> reply, as additional causes.</summary>
    public static WhyReply WithAgentNotes(WhyReply reply, Cib cib, string id, string? on)
    {
        var notes = AgentNotes.Of(cib)
            .Where(one => one.ResourceId == InstanceId.ResourceOf(id) && (on is null || one.Node == on)).ToList();
        var reports = notes.GroupBy(one => one.Text, one => one.Node, StringComparer.Ordinal)
            .Select(nodes => CauseText.Sentence($"The agent on {CauseText.Join(nodes)} reports: {nodes.Key}"));
        return notes.Count == 0 ? reply : reply with
        {
            Answer = string.Join(' ', reports.Prepend(reply.Answer)),
            Causes = [.. reply.Causes, .. notes.Select(one => new CauseReply("degraded", one.Node, one.Text, ""))],

            // Moving an instance does not repair what its agent reports.
            Next =
            [
                .. reply.Next.Where(next => !next.StartsWith("ha move ", StringComparison.Ordinal)),
                $"journalctl -u ha     run on {CauseText.Join(notes.Select(one => one.Node).Distinct())} to see the agent's messages",
            ],
        };
    }
}
