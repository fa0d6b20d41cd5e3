using Ha.InformationBase.Model;

namespace Ha.Policy;

/// <summary>Decides when a built-in database agent takes over the running servers of an OCF agent. Any other change of
/// a resource's agent restarts it.</summary>
/// <remarks>The coordinator deletes the old agent's history, which cancels its monitors, and the executor then probes
/// with the new agent. Both use <see cref="Applies"/>, because a probe with the old agent would bring that history
/// back.</remarks>
public static class AgentHandover
{
    private const string ScorePrefix = "master-";

    // The parameter that identifies the server, with the old agent's names for it in their order of precedence.
    // Source of the defaults: the agents' metadata.
    private static readonly Successor[] s_successors =
    [
        new("pgsql", "postgresql", "pgdata", ["pgdata"], "/var/lib/pgsql/data"),
        new("pgsqlms", "postgresql", "pgdata", ["datadir", "pgdata"], "/var/lib/pgsql/data"),
        new("mysql", "mariadb", "datadir", ["datadir"], "/var/lib/mysql"),
        new("mariadb", "mariadb", "datadir", ["datadir"], "/var/lib/mysql"),
        new("redis", "redis", "port", ["port"], "6379"),
    ];

    /// <summary>True if the configured agent of a resource adopts a server that runs with the given
    /// definition.</summary>
    public static bool Applies(Cib cib, string resource, AgentName agent, ValueMap<string> parameters) =>
        Find(cib, resource, agent) is var (successor, next) && WhyNot(cib, successor, next, parameters) is null;

    /// <summary>Returns the servers that an old agent still has, on the nodes that can probe them.</summary>
    public static IEnumerable<(string Node, ResourceHistory History)> Pending(Cib cib) =>
        from one in Replaced(cib)
        where one.State.IsProcessUp == true && FormerDefinitions.Of(one.History, cib) is var (parameters, _)
            && Applies(cib, one.History.ResourceId, one.History.Agent, parameters)
        select (one.State.Name, one.History);

    /// <summary>Returns a sentence for each database whose servers are restarted although a built-in agent replaces
    /// their agent.</summary>
    public static IEnumerable<string> Obstacles(Cib cib) => (
        from one in Replaced(cib)
        let found = Find(cib, one.History.ResourceId, one.History.Agent)!.Value
        let why = FormerDefinitions.Of(one.History, cib) is var (parameters, _)
            ? WhyNot(cib, found.Successor, found.Next, parameters) : "its earlier parameters are unknown or depend on a rule"
        where why is not null
        select $"{found.Next.Agent} cannot adopt the running servers of {found.Next.Id}, because {why}. All of them restart at once.")
        .Distinct();

    /// <summary>Returns the coordinator's changes for the <see cref="Pending"/> servers. A permanent promotion score,
    /// as pgsqlms sets, becomes transient, because it would count whenever the new agent withdraws its own.</summary>
    public static IEnumerable<CibChange> Changes(Cib cib)
    {
        foreach (var (node, history) in Pending(cib))
        {
            var name = ScorePrefix + InstanceId.ResourceOf(history.ResourceId);
            if (cib.Configuration.Nodes.FirstOrDefault(one => one.Name == node)?.Attributes.EffectiveValue(name)
                is { } score)
            {
                yield return new CibChange.SetAttribute(node, name, score, IsPermanent: false, "");
                yield return new CibChange.SetAttribute(node, name, null, IsPermanent: true, "");
            }

            yield return new CibChange.ForgetHistory(node, history.ResourceId, null);
        }
    }

    /// <summary>True if the attribute is the promotion score of a built-in database agent. A monitor of pgsqlms
    /// that outlasts the handover must not make it permanent again.</summary>
    public static bool IsSuccessorsScore(Cib cib, string attribute) =>
        attribute.StartsWith(ScorePrefix, StringComparison.Ordinal)
        && cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Where(one => one.Id == attribute[ScorePrefix.Length..]).Select(cib.Configuration.WithTemplate)
            .Any(one => s_successors.Any(successor => one.Agent == new AgentName("ha", null, successor.NewType)));

    /// <summary>Returns the CIB with the old definitions of the <see cref="Pending"/> servers, so that a preview shows
    /// no restart. The coordinator never executes such a plan.</summary>
    internal static Cib WithOldAgents(Cib cib)
    {
        var pending = Pending(cib).Select(one => one.History).ToList();
        Resource Restore(Resource resource) => resource is Primitive next
            && pending.Find(one => InstanceId.ResourceOf(one.ResourceId) == next.Id) is { } history
            && cib.Status.Former.LastOrDefault(one => one.Id == next.Id && one.Agent == history.Agent) is { } old
                ? old with { Meta = next.Meta } : resource;
        return pending.Count == 0 ? cib : cib with
        {
            Configuration = cib.Configuration with
            {
                Resources = ResourceTree.Map(cib.Configuration.Resources, Restore),
            },
        };
    }

    private static IEnumerable<(NodeState State, ResourceHistory History)> Replaced(Cib cib) =>
        from state in cib.Status.Former.IsEmpty ? [] : cib.Status.Nodes
        from history in state.History
        where Find(cib, history.ResourceId, history.Agent) is not null && ActivityChecks.Of(history) != Activity.Stopped
        select (state, history);

    private static (Successor Successor, Primitive Next)? Find(Cib cib, string resource, AgentName agent)
    {
        if (agent.Class != "ocf" || Array.Find(s_successors, one => one.OldType == agent.Type) is not { } successor)
        {
            return null;
        }

        var next = cib.Configuration.Resources.OfType<Clone>().Where(clone => clone.IsPromotable)
            .SelectMany(ResourceTree.Of).OfType<Primitive>().Where(one => one.Id == InstanceId.ResourceOf(resource))
            .Select(cib.Configuration.WithTemplate).FirstOrDefault();
        return next?.Agent == new AgentName("ha", null, successor.NewType) ? (successor, next) : null;
    }

    private static string? WhyNot(Cib cib, Successor successor, Primitive next, ValueMap<string> parameters)
    {
        // The record is from a time before the old agent ran the servers, so it may name the wrong primary.
        if (cib.Configuration.Property($"{successor.NewType}-record-{next.Id}") is [_, ..])
        {
            return $"the cluster still has the records of an earlier database named {next.Id}";
        }

        var old = successor.OldNames.Select(name => parameters.GetValueOrDefault(name))
            .FirstOrDefault(value => value is [_, ..]) ?? successor.Default;
        var wanted = next.Parameters.EffectiveValue(successor.Name) ?? successor.Default;
        return old.TrimEnd('/') == wanted.TrimEnd('/') ? null : $"its parameter {successor.Name} is not {old}";
    }

    private sealed record Successor(string OldType, string NewType, string Name, string[] OldNames, string Default);
}
