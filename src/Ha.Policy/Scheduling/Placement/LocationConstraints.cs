using System.Text.RegularExpressions;
using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Ordering;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Converts location constraints into node scores. A constraint selects resources by ID, tag, template,
/// pattern or set, and nodes by name or rule.</summary>
internal static class LocationConstraints
{
    /// <summary>The ID prefix of the location constraints that are generated while a requested move is in progress. IDs
    /// in the configuration must not start with it.</summary>
    public const string MovePrefix = "one-time-move-";

    /// <summary>The ID prefix of the generated bans that move a flapping resource to another node.</summary>
    public const string FlappingPrefix = "flapping:";

    /// <summary>The ID prefix of the generated bans from nodes that are not ready.</summary>
    public const string NotReadyPrefix = "not-ready:";

    /// <summary>The ID prefix of the generated bans of the addresses that an unreachable peer answers for.</summary>
    public const string HeldByPeerPrefix = "held-by-peer:";

    public static void Unpack(PolicyRun run, LocationConstraint location)
    {
        if (location.Resource is { } id)
        {
            var members = ConstraintTargets.Find(run, id) is not null ? [id] : ConstraintTargets.Expand(run, id);
            if (members is null)
            {
                run.Warnings.Add($"location '{location.Id}' is ignored: there is no resource '{id}'");
            }

            foreach (var member in members ?? [])
            {
                if (ConstraintTargets.Find(run, member) is { } resource)
                {
                    Unpack(run, location, resource, location.Role, location.Score, null);
                }
            }
        }

        if (location.ResourcePattern is { } pattern)
        {
            UnpackPattern(run, location, pattern);
        }

        foreach (var set in location.Sets)
        {
            foreach (var resource in ConstraintTargets.Members(run, set, location.Id))
            {
                Unpack(run, location, resource, set.Role ?? location.Role, set.Score ?? location.Score, null);
            }
        }
    }

    // Patterns are matched against top-level resources only.
    private static void UnpackPattern(PolicyRun run, LocationConstraint location, string pattern)
    {
        var isNegated = pattern.StartsWith('!');
        if (Compile(isNegated ? pattern[1..] : pattern) is not { } expression)
        {
            run.Warnings.Add($"location '{location.Id}' is ignored: '{pattern}' is not a valid regular expression");
            return;
        }

        foreach (var resource in run.Resources)
        {
            var match = expression.Match(resource.Id);
            if (match.Success == isNegated)
            {
                continue;
            }

            string[]? submatches = isNegated ? null : [.. match.Groups.Values.Select(group => group.Value)];
            Unpack(run, location, resource, location.Role, location.Score, submatches);
        }
    }

    /// <summary>Returns true if a pattern selects the resource. A leading "!" negates the pattern.</summary>
    public static bool Matches(string pattern, string resource) =>
        Compile(pattern.StartsWith('!') ? pattern[1..] : pattern) is { } expression
        && expression.IsMatch(resource) != pattern.StartsWith('!');

    // The non-backtracking engine matches in linear time, so no timeout is needed and the result stays deterministic.
    private static Regex? Compile(string pattern)
    {
        try
        {
            return new Regex(pattern, RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    private static void Unpack(
        PolicyRun run, LocationConstraint location, PolicyResource resource, string? role, string? score,
        string[]? submatches)
    {
        var discovery = location.ResourceDiscovery?.ToLowerInvariant() switch
        {
            "never" => DiscoveryMode.Never,
            "exclusive" => DiscoveryMode.Exclusive,
            _ => DiscoveryMode.Always,
        };

        if (location.Node is { } name)
        {
            if (run.MatchNode(name) is not { } node)
            {
                return;
            }

            var simple = New(location.Id, resource, role, discovery, location.Origin);
            simple.Nodes.Add((node, ScoreOf(score)));
            Add(run, simple);
            return;
        }

        foreach (var rule in location.Rules)
        {
            var byRule = New(location.Id, resource, rule.Role ?? role, discovery, rule.Origin);
            Collect(run, byRule, rule, submatches);
            if (byRule.Nodes.Count > 0)
            {
                Add(run, byRule);
            }
        }
    }

    private static void Collect(PolicyRun run, PolicyLocation location, Rule rule, string[]? submatches)
    {
        var resource = location.Resource;
        var dependsOnNode = RuleEvaluator.DependsOnNode(rule);
        RuleOutcome? same = null;
        var scoreAttribute = rule.ScoreAttribute;
        foreach (var node in run.Nodes)
        {
            var input = InputFor(run, resource, node, submatches);
            if (submatches is not null && scoreAttribute is not null)
            {
                scoreAttribute = input.Expand(rule.ScoreAttribute!);
            }

            var outcome = same ?? RuleEvaluator.Evaluate(rule, input);
            if (!dependsOnNode)
            {
                same = outcome;
            }

            if (outcome.ChangesAt is { } at)
            {
                run.Recheck(at, $"location rule {rule.Id} evaluation");
            }

            if (outcome.Holds)
            {
                // A node that lacks the score-attribute is banned.
                var score = IsReservedForBundle(resource, node) ? Scores.MinusInfinity
                    : scoreAttribute is null ? ScoreOf(rule.Score)
                    : Scores.Parse(AttributeOf(resource, node, scoreAttribute), Scores.MinusInfinity);
                location.Nodes.Add((node, score));
            }
        }
    }

    // A rule may match every node, but a bundle's guest nodes are reserved for the bundle's own resources.
    private static bool IsReservedForBundle(PolicyResource resource, PolicyNode node) =>
        NodeAttributes.IsOfBundle(node) && !NodeAttributes.IsBundled(resource);

    private static RuleInput InputFor(
        PolicyRun run, PolicyResource resource, PolicyNode node, string[]? submatches) => run.RuleInput with
    {
        NodeAttribute = node.Attribute,
        Parameter = name => Parameters.Of(run, resource, node).GetValueOrDefault(name),
        Meta = name => resource.Meta.GetValueOrDefault(name),
        Agent = resource.Agent,
        Submatches = submatches,
    };

    // With container-attribute-target=host, a resource in a container reads the attribute from the container's host.
    private static string? AttributeOf(PolicyResource resource, PolicyNode node, string name) =>
        NodeAttributes.Of(node, name, NodeAttributes.UsesHostAttributes(resource), isAssigned: false);

    private static PolicyLocation New(
        string id, PolicyResource resource, string? role, DiscoveryMode discovery, Origin origin) => new()
    {
        Id = id,
        Resource = resource,
        Discovery = discovery,
        Origin = origin,
        Code = id.StartsWith(MovePrefix, StringComparison.Ordinal) ? Cause.Move
            : id.StartsWith(NotReadyPrefix, StringComparison.Ordinal) ? Cause.NotReady
            : id.StartsWith(FlappingPrefix, StringComparison.Ordinal) ? Cause.Flapping : Cause.Location,

        // A constraint for the role Started or Unpromoted applies to all roles, because an instance passes through
        // those roles before it is promoted.
        Role = ValueText.RoleOf(role) is var parsed && parsed is Role.Promoted or Role.Stopped ? parsed : Role.Unknown,
    };

    // Returns a message suffix if the constraint was left in the configuration by Pacemaker's move or ban command;
    // otherwise an empty string.
    private static string LeftoverNote(string id) =>
        id.StartsWith("cli-ban-", StringComparison.Ordinal) ? " (created by Pacemaker's ban command and never cleared)"
        : id.StartsWith("cli-prefer-", StringComparison.Ordinal) ? " (created by Pacemaker's move command and never cleared)"
        : "";

    private static int ScoreOf(string? text) => Scores.Parse(text, 0);

    private static void Add(PolicyRun run, PolicyLocation location)
    {
        run.Locations.Add(location);
        location.Resource.Locations.Add(location);
        if (run.Reasons is null)
        {
            return;
        }

        foreach (var (node, score) in location.Nodes)
        {
            var text = TextOf(location, node, score);
            if (location.Role == Role.Promoted)
            {
                run.ExplainPromotion(
                    location.Resource, node, location.Code, score, $"{text} for the promoted role", location.Origin);
            }
            else
            {
                var reason = new Reason(
                    location.Resource.Id, node.Name, location.Code, Score.Of(score), text, location.Origin);
                run.Reasons.Add(reason with { Subject = location.Id });
            }
        }
    }

    private static string TextOf(PolicyLocation location, PolicyNode node, int score)
    {
        var effect = score switch
        {
            <= Scores.MinusInfinity => "bans it",
            < 0 => "avoids the node",
            0 => "allows it on the node, without a preference (score 0)",
            _ => "prefers the node",
        };
        return location.Code switch
        {
            Cause.Flapping =>
                $"{location.Resource.Id} kept failing soon after starting on {node.Name}, so it is banned there as flapping (see flapping-window; run 'ha cleanup {location.Resource.Id}' to lift the ban)",
            Cause.NotReady => $"{node.Name} is not ready for {location.Resource.Id}, or has only just become ready",
            Cause.Move => $"a move {(score < 0 ? "away from" : "to")} {node.Name} was requested",
            _ when location.Id.StartsWith(HeldByPeerPrefix, StringComparison.Ordinal) =>
                $"the unreachable peer of {node.Name} answers for this address",
            _ => $"location constraint {location.Id}{LeftoverNote(location.Id)} {effect}",
        };
    }
}
