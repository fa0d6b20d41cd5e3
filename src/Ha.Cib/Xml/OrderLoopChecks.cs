using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Warns about cycles of mandatory order constraints, in which no resource can start first. A cycle is only a
/// warning, because Pacemaker also accepts such a CIB, although its transition never completes.</summary>
internal static class OrderLoopChecks
{
    private const int MaxShown = 12;

    // The name prefix of the artificial graph vertex that links two consecutive resource sets. No real ID starts with
    // this character.
    private const char SetLinkPrefix = '\0';

    // An edge of the ordering graph. Constraint is null for the implicit order of group members. IsOneEnough means that
    // Then needs only one of its predecessors (require-all=false).
    private sealed record Edge(string First, string Then, OrderConstraint? Constraint, bool IsOneEnough = false);

    /// <summary>Finds a cycle in the graph of start orders by topological sort (Kahn's algorithm). Any vertex that is
    /// left over is on a cycle or depends on one.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var steps = new List<Edge>();
        var groups = GroupsOf(configuration);
        var tags = configuration.Tags.DistinctBy(tag => tag.Id)
            .ToDictionary(tag => tag.Id, tag => tag.References, StringComparer.Ordinal);
        foreach (var constraint in configuration.Constraints)
        {
            if (constraint is OrderConstraint order && IsMandatory(order))
            {
                AddSteps(order, groups, tags, steps);
            }
        }

        if (steps.Count > 0)
        {
            AddMembers(groups.Values, steps);
        }

        var before = steps.Select(step => step.First).Concat(steps.Select(step => step.Then))
            .Distinct(StringComparer.Ordinal).ToDictionary(name => name, _ => 0, StringComparer.Ordinal);
        var after = steps.ToLookup(step => step.First, StringComparer.Ordinal);
        steps.ForEach(step => before[step.Then] = step.IsOneEnough ? 1 : before[step.Then] + 1);
        var ready = new Queue<string>(steps.Select(step => step.First).Where(name => before[name] == 0).Distinct());
        while (ready.TryDequeue(out var first))
        {
            foreach (var step in after[first].Where(step => --before[step.Then] == 0))
            {
                ready.Enqueue(step.Then);
            }
        }

        if (steps.Find(step => before[step.First] > 0 && before[step.Then] > 0) is { } inLoop)
        {
            Report(steps, inLoop, before, diagnostics);
        }
    }

    private static Dictionary<string, Group> GroupsOf(Configuration configuration)
    {
        var groups = new Dictionary<string, Group>(StringComparer.Ordinal);
        foreach (var resource in configuration.Resources)
        {
            var inner = resource is Clone clone ? clone.Child : resource;
            if (inner is Group { Members.IsEmpty: false } group)
            {
                groups.TryAdd(resource.Id, group);
                groups.TryAdd(group.Id, group);
            }
        }

        return groups;
    }

    // The members of a group start in sequence.
    private static void AddMembers(IEnumerable<Group> groups, List<Edge> steps)
    {
        foreach (var group in groups.Distinct())
        {
            for (var index = 1; index < group.Members.Count; index++)
            {
                steps.Add(new Edge(group.Members[index - 1].Id, group.Members[index].Id, null));
            }
        }
    }

    private static void AddSteps(
        OrderConstraint order, Dictionary<string, Group> groups, Dictionary<string, ValueList<string>> tags,
        List<Edge> steps)
    {
        // A group's start begins with its first member and completes with its last.
        string Begin(string name) => groups.TryGetValue(name, out var group) ? group.Members[0].Id : name;
        string End(string name) => groups.TryGetValue(name, out var group) ? group.Members[^1].Id : name;
        if (order is { First: { } first, Then: { } then } && IsStart(order.FirstAction) && IsStart(order.ThenAction))
        {
            // A tag expands to all resources that it lists.
            foreach (var one in tags.GetValueOrDefault(first, [first]))
            {
                steps.AddRange(tags.GetValueOrDefault(then, [then])
                    .Select(other => new Edge(End(one), Begin(other), order)));
            }
        }

        for (var number = 0; number < order.Sets.Count; number++)
        {
            var set = order.Sets[number];
            if (!IsStart(set.Action) || !IsMandatory(set.Kind))
            {
                continue;
            }

            for (var index = 1; index < set.Members.Count && set.Sequential is not false; index++)
            {
                steps.Add(new Edge(End(set.Members[index - 1]), Begin(set.Members[index]), order));
            }

            foreach (var member in set.Members)
            {
                steps.Add(new Edge(End(member), $"{SetLinkPrefix}{order.Id}{number}", order, set.RequireAll is false));
                if (number > 0)
                {
                    steps.Add(new Edge($"{SetLinkPrefix}{order.Id}{number - 1}", Begin(member), order));
                }
            }
        }
    }

    // Reports a cycle. It is found by walking backward from a vertex that the topological sort left over, until a
    // vertex repeats.
    private static void Report(
        List<Edge> steps, Edge start, Dictionary<string, int> before, DiagnosticList diagnostics)
    {
        var into = steps.Where(step => before[step.First] > 0 && before[step.Then] > 0)
            .ToLookup(step => step.Then, StringComparer.Ordinal);
        var path = new List<Edge>();
        var seen = new Dictionary<string, int>(StringComparer.Ordinal);
        var at = start.Then;
        while (seen.TryAdd(at, path.Count))
        {
            path.Add(into[at].First());
            at = path[^1].First;
        }

        var loop = path[seen[at]..];
        loop.Reverse();
        if (loop.FindLast(step => step.Constraint is not null) is not { Constraint: { Origin: var origin } })
        {
            // The cycle comes from a duplicate group member, which was already reported as a duplicate ID.
            return;
        }

        var names = loop.Select(step => step.First).Append(loop[0].First)
            .Where(name => !name.StartsWith(SetLinkPrefix)).ToList();
        if (loop[0].First.StartsWith(SetLinkPrefix))
        {
            names.Add(names[0]);
        }

        var shown = names.Count <= MaxShown ? names : [.. names[..MaxShown], "..."];
        diagnostics.Warning("HA4064", new Position(origin.File ?? "", origin.Line, origin.Column),
            $"these ordering constraints form a cycle, so none of the resources can start: {string.Join(" -> ", shown)}",
            "remove one of these constraints, or set kind=\"Optional\" on one of them");
    }

    private static bool IsStart(string? action) => action is null or "start";

    private static bool IsMandatory(OrderConstraint order) =>
        IsMandatory(order.Kind) && order.Score is not "0";

    private static bool IsMandatory(string? kind) =>
        kind is null || kind.Equals("Mandatory", StringComparison.OrdinalIgnoreCase)
        || kind.Equals("Serialize", StringComparison.OrdinalIgnoreCase);
}
