using Ha.InformationBase.Model;

namespace Ha.Simulation;

/// <summary>Builds configurations whose resources migrate and reload.</summary>
public static class LiveScenario
{
    /// <summary>The parameter by which the simulated agents identify their service, as real ones do by an address or a
    /// file. It cannot be reloaded.</summary>
    public const string Identity = "instance";

    /// <summary>An agent that applies every other parameter change with reload-agent.</summary>
    internal static AgentName ReloadingAgent { get; } = new("ocf", "simulated", "reloading");

    /// <summary>Returns the base configuration, in which the database now reloads, and both it and the queue move by
    /// live migration.</summary>
    public static Configuration Configuration(Random random, int nodes)
    {
        var all = Scenario.Configuration(random, nodes);
        return all with { Resources = all.Resources.Select(Adapt).ToValueList() };
    }

    private static Resource Adapt(Resource resource) => resource is Primitive { Id: "database" or "queue" } primitive
        ? primitive with
        {
            Agent = primitive.Id == "database" ? ReloadingAgent : primitive.Agent,
            Meta = [AttributeSet.Of($"{primitive.Id}-meta", [new NameValue("allow-migrate", "true")])],
        }
        : resource;
}
