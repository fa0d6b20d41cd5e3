using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about cycles of mandatory order constraints, in which no resource can start first. Pacemaker accepts
/// such a CIB, although its transition never completes, so a cluster can already have one.</summary>
internal static class OrderLoopChecks
{
    private const int MaxShown = 12;

    // The name prefix of the artificial graph vertex that links two consecutive resource sets. No real ID starts with
    // this character.
    private const char SetLinkPrefix = '\0';

    // An edge of the ordering graph. Constraint is null for the implicit order of group members. IsOneEnough means that
    // Then needs only one of its predecessors (require-all=false).
    private sealed record Edge(string First, string Then, OrderConstraint? Constraint, bool IsOneEnough = false);

    /// <summary>Checks a file. A serialization does not count, because the scheduler drops it in a cycle.</summary>
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var orders = configuration.Constraints.OfType<OrderConstraint>()
            .Where(one => !one.Sets.Select(set => set.Kind).Append(one.Kind).Contains("Serialize", StringComparer.OrdinalIgnoreCase));
        if (Find(configuration, orders) is var (at, text))
        {
            diagnostics.Warning("HA2034", at, text, "remove one of these constraints, or write kind = Optional in one of them");
        }
    }

    /// <summary>Checks a CIB of Pacemaker.</summary>
    public static void CheckXml(Configuration configuration, DiagnosticList diagnostics)
    {
        if (Find(configuration, configuration.Constraints.OfType<OrderConstraint>()) is var (at, text))
        {
            diagnostics.Warning("HA4064", at, text, "remove one of these constraints, or set kind=\"Optional\" on one of them");
        }
    }

    // Sorts the starts and promotions topologically (Kahn's algorithm). Any vertex that is left over is on a cycle or
    // depends on one.
    private static (Position At, string Text)? Find(Configuration configuration, IEnumerable<OrderConstraint> orders)
    {
        var steps = new List<Edge>();
        var groups = GroupsOf(configuration);
        var tags = configuration.Tags.DistinctBy(tag => tag.Id)
            .ToDictionary(tag => tag.Id, tag => tag.References, StringComparer.Ordinal);
        foreach (var order in orders.Where(IsMandatory))
        {
            AddSteps(order, groups, tags, steps);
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

        return steps.Find(step => before[step.First] > 0 && before[step.Then] > 0) is { } inLoop
            ? Describe(steps, inLoop, before) : null;
    }

    // Returns the primitives of each group and clone, in the order of their starts.
    private static Dictionary<string, List<string>> GroupsOf(Configuration configuration)
    {
        var groups = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var resource in configuration.Resources)
        {
            var inner = resource is Clone clone ? clone.Child : resource;
            if (resource is Group or Clone
                && ResourceTree.PrimitivesOutsideBundles(inner).Select(one => one.Id).ToList() is [_, ..] members)
            {
                groups.TryAdd(resource.Id, members);
                groups.TryAdd(inner.Id, members);
            }
        }

        return groups;
    }

    // The members of a group start in sequence.
    private static void AddMembers(IEnumerable<List<string>> groups, List<Edge> steps)
    {
        foreach (var group in groups.Distinct())
        {
            for (var index = 1; index < group.Count; index++)
            {
                steps.Add(new Edge(group[index - 1], group[index], null));
            }
        }
    }

    private static void AddSteps(
        OrderConstraint order, Dictionary<string, List<string>> groups, Dictionary<string, ValueList<string>> tags,
        List<Edge> steps)
    {
        // A group's start begins with its first member and completes with its last.
        string Begin(string name) => groups.TryGetValue(name, out var group) ? group[0] : name;
        string End(string name) => groups.TryGetValue(name, out var group) ? group[^1] : name;
        string Vertex(string name, string? action)
        {
            if (IsStart(action))
            {
                return name;
            }

            steps.Add(new Edge(name, $"{action} {name}", null));
            return steps[^1].Then;
        }

        // As in Pacemaker, the second action defaults to the first.
        var thenAction = order.ThenAction ?? order.FirstAction;
        if (order is { First: { } first, Then: { } then }
            && new[] { order.FirstAction, thenAction }.All(one => IsStart(one) || one == OperationName.Promote))
        {
            // A tag expands to all resources that it lists.
            foreach (var one in tags.GetValueOrDefault(first, [first]))
            {
                foreach (var other in tags.GetValueOrDefault(then, [then]))
                {
                    var edge = new Edge(Vertex(End(one), order.FirstAction), Vertex(Begin(other), thenAction), order);
                    steps.Add(edge);
                }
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

    // Describes a cycle. It is found by walking backward from a vertex that the topological sort left over, until a
    // vertex repeats.
    private static (Position At, string Text)? Describe(List<Edge> steps, Edge start, Dictionary<string, int> before)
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
            return null;
        }

        var names = loop.Select(step => step.First).Append(loop[0].First)
            .Where(name => !name.StartsWith(SetLinkPrefix)).ToList();
        if (loop[0].First.StartsWith(SetLinkPrefix))
        {
            names.Add(names[0]);
        }

        var shown = names.Count <= MaxShown ? names : [.. names[..MaxShown], "..."];
        var implied = loop.Exists(step => step.Constraint is null) ? ", together with the order within a group or a resource" : "";
        return (
            new Position(origin.File ?? "", origin.Line, origin.Column),
            $"these ordering constraints form a cycle{implied}, so none of the resources can start: {string.Join(" -> ", shown)}");
    }

    private static bool IsStart(string? action) => action is null or "start";

    private static bool IsMandatory(OrderConstraint order) =>
        IsMandatory(order.Kind) && order.Score is not "0";

    private static bool IsMandatory(string? kind) =>
        kind is null || kind.Equals("Mandatory", StringComparison.OrdinalIgnoreCase)
        || kind.Equals("Serialize", StringComparison.OrdinalIgnoreCase);
}
