using System.Collections.Concurrent;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Calls of the agents of class ha, by their type. They work in this process, where nothing can be killed: an
/// operation that hangs, as at a disk or a mount that does not answer, is over for the cluster when its time is, and
/// nothing else begins on its resource before it has truly ended.</summary>
/// <param name="agents">The agents.</param>
public sealed class BuiltInCalls(IReadOnlyDictionary<string, IResourceAgents> agents) : IResourceAgents, IDisposable
{
    private readonly ConcurrentDictionary<string, Task> _hanging = new(StringComparer.Ordinal);

    /// <summary>How long after its time an operation may still say itself how it ended.</summary>
    internal TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Some agents, made for a node.</summary>
    public static BuiltInCalls Of(IEnumerable<BuiltInAgent> all, AgentSurroundings surroundings) =>
        new(all.ToDictionary(agent => agent.Type, agent => agent.Make(surroundings), StringComparer.Ordinal));

    /// <summary>Ends the agents. What they started goes on, and is found again.</summary>
    public void Dispose()
    {
        foreach (var agent in agents.Values.OfType<IDisposable>())
        {
            agent.Dispose();
        }
    }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        if (!agents.TryGetValue(request.Agent.Type, out var agent))
        {
            return AgentResult.NotRun(
                5, $"there is no built-in agent {SafeText.Of(request.Agent.Type)}; there are: "
                + string.Join(", ", agents.Keys.Order(StringComparer.Ordinal)));
        }

        if (_hanging.TryGetValue(request.ResourceId, out var earlier))
        {
            if (!await IsOver(earlier, request.Timeout).ConfigureAwait(false))
            {
                return Late(request, "an earlier operation still hangs");
            }

            _hanging.TryRemove(request.ResourceId, out _);
        }

        // What hangs at once must not hold up whoever asks.
        var work = Task.Run(() => agent.Run(request, cancel), CancellationToken.None);
        if (!await IsOver(work, request.Timeout + Grace).ConfigureAwait(false))
        {
            _hanging[request.ResourceId] = work;
            return Late(request, "it hangs");
        }

        return await work.ConfigureAwait(false);
    }

    private static async Task<bool> IsOver(Task work, TimeSpan limit)
    {
        await work.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted;
    }

    private static AgentResult Late(AgentRequest request, string why) => new(
        OperationStatus.Timeout, 1,
        $"{request.Action} took longer than {request.Timeout.TotalSeconds:0.#} s: {why}; does a disk or a mount not answer?",
        request.Timeout);
}
