using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Readiness;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>A built-in agent whose resources are server processes.</summary>
public interface IServerAgents
{
    /// <summary>Kills a resource's server, as a crash would. Returns false if this agent runs none for it.</summary>
    bool Kill(string resource);

    /// <summary>Prepares each server to run without the cluster. Returns an error message or empty for each.</summary>
    Task<string[]> HandBack();
}

/// <summary>Dispatches operations to the built-in agents (class <c>ha</c>) by type. These agents run inside the daemon
/// and cannot be killed. An operation that hangs, for example on an unresponsive disk, is reported as timed out, and no
/// other operation runs on its resource until it actually ends.</summary>
public sealed class BuiltInCalls(IReadOnlyDictionary<string, IResourceAgents> agents) : IResourceAgents, IDisposable
{
    private readonly ConcurrentDictionary<string, Task> _hanging = new(StringComparer.Ordinal);

    /// <summary>The extra time after its timeout in which an operation may still return its own result.</summary>
    internal TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(5);

    private Func<AgentRequest, AgentResult, AgentResult> AfterRejection { get; init; } = static (_, result) => result;

    /// <summary>Creates the given built-in agents with the daemon's services.</summary>
    public static BuiltInCalls Of(IReadOnlyList<BuiltInAgent> all, AgentContext surroundings) =>
        new(all.ToDictionary(agent => agent.Type, agent => agent.Create(surroundings), StringComparer.Ordinal))
        {
            AfterRejection = (request, result) => RejectionRules.ResultOf(
                all.First(agent => agent.Type == request.Agent.Type), request, result, surroundings.Committed()),
        };

    /// <summary>Returns the agent of the given class, or null if there is none.</summary>
    public T? Find<T>()
        where T : class => agents.Values.OfType<T>().FirstOrDefault();

    /// <inheritdoc cref="IServerAgents.Kill"/>
    public bool Kill(string resource) => agents.Values.OfType<IServerAgents>().Any(agent => agent.Kill(resource));

    /// <summary>Prepares all servers to run without the cluster. Returns the first error, or empty.</summary>
    public async Task<string> HandBack() =>
        (await Task.WhenAll(agents.Values.OfType<IServerAgents>().Select(agent => agent.HandBack())))
            .SelectMany(errors => errors).FirstOrDefault(error => error.Length > 0, "");

    /// <inheritdoc cref="IServiceProbes.Observe"/>
    public Observation Observe(Primitive primitive, Configuration configuration) =>
        (agents.GetValueOrDefault(primitive.Agent!.Type) as IReadinessSource)?.Observe(primitive, configuration)
        ?? new Observation(ResourceReadiness.Ready);

    /// <summary>Disposes the agents. The services that they started keep running, and the next daemon process adopts
    /// them.</summary>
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
                5, $"unknown built-in agent {SafeText.Of(request.Agent.Type)}; available agents: "
                + string.Join(", ", agents.Keys.Order(StringComparer.Ordinal)));
        }

        if (_hanging.TryGetValue(request.ResourceId, out var earlier))
        {
            if (!await CompletesWithin(earlier, request.Timeout))
            {
                return TimedOut(request, "it could not begin, because an earlier operation of this resource is still hung");
            }

            _hanging.TryRemove(request.ResourceId, out _);
        }

        var advancedAt = TimeProvider.System.GetTimestamp();
        void Restart() => Volatile.Write(ref advancedAt, TimeProvider.System.GetTimestamp());
        TimeSpan Left() => request.Timeout + Grace - TimeProvider.System.GetElapsedTime(Volatile.Read(ref advancedAt));

        // Run on the thread pool, so that an agent that blocks synchronously does not block the caller.
        var work = Task.Run(() => agent.Run(request with { RestartTimeout = Restart }, cancel), CancellationToken.None);
        while (Left() is { Ticks: > 0 } left && !work.IsCompleted)
        {
            await CompletesWithin(work, left);
        }

        if (!work.IsCompleted)
        {
            _hanging[request.ResourceId] = work;
            return TimedOut(request, "the resource agent is hung");
        }

        var result = await work;
        return result is { WasRun: false, ExitCode: OcfExit.Misconfigured } ? AfterRejection(request, result) : result;
    }

    private static async Task<bool> CompletesWithin(Task work, TimeSpan limit)
    {
        await work.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted;
    }

    private static AgentResult TimedOut(AgentRequest request, string why) => new(
        OperationStatus.Timeout, 1,
        $"{request.Action} timed out after {request.Timeout.TotalSeconds:0.#} s: {why}; check for an unresponsive disk or mount",
        request.Timeout);
}
