using System.Collections.Concurrent;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Checks;
using Ha.Resources.Secrets;

namespace Ha.Resources.Readiness;

/// <summary>Runs checks and observes readiness on a real host.</summary>
/// <param name="systemd">Reads units.</param>
/// <param name="builtIn">The built-in agents.</param>
/// <param name="ocfRoot">OCF_ROOT.</param>
/// <param name="initDirectory">The directory of init scripts.</param>
public sealed class HostProbes(SystemdAgent systemd, BuiltInCalls builtIn, string ocfRoot, string initDirectory)
    : IServiceProbes
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    // A hung file system must not take one more thread in each round.
    private readonly ConcurrentDictionary<string, Task<Observation>> _running = new(StringComparer.Ordinal);
    private readonly FileDigests _digests = new();
    private readonly LocalStateWatch _localState = new("", TimeProvider.System);

    // The OCF agents that were found a moment ago. Hundreds of resources can share one.
    private readonly ConcurrentDictionary<AgentName, Installed> _installed = new();

    /// <summary>Resolves the references among the arguments of check scripts.</summary>
    public SecretStore Secrets { get; init; } = SecretStore.OfHost;

    /// <inheritdoc/>
    public Task<ProbeResult> Check(string resource, ServiceCheck check, bool isRemote) => Task.Run(() => isRemote
        ? CheckProbe.RunRemote(check)
        : CheckProbe.Run(
            check, new(check.Address!, check.Port ?? 0), [new("HA_RESOURCE", resource)], Secrets, default));

    /// <inheritdoc/>
    public async Task<Observation> Observe(Primitive primitive, Configuration configuration)
    {
        var work = _running.GetOrAdd(primitive.Id, _ => Task.Run(() => Inspect(primitive, configuration)));
        await ((Task)work).WaitAsync(s_timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return work.IsCompleted && _running.TryRemove(primitive.Id, out _)
            ? await work : new(ResourceReadiness.Unknown("systemd or a file system does not respond"));
    }

    private async Task<Observation> Inspect(Primitive primitive, Configuration configuration)
    {
        bool IsLocal(string path) => !Prerequisites.MayBeMounted(primitive, configuration, path);
        var found = primitive.Agent switch
        {
            { Class: "ha" } => builtIn.Observe(primitive, configuration),
            { Class: "ocf" } agent => OfOcf(agent, primitive, configuration),
            { Class: "lsb" or "service" } agent when AgentPaths.Find(initDirectory, agent).Error is var error
                && (error.Length == 0 || agent.Class == "lsb") => new(OfProblem(error)),
            _ => await OfUnit(primitive, configuration, IsLocal),
        };
        var readiness = found.Readiness;
        if (readiness.State == ReadinessStates.Ready
            && CheckAttributes.Of(configuration).GetValueOrDefault(primitive.Id) is { Command: [var script, ..] } check
            && IsLocal(script) && await WhyCannotRun(check) is { } problem)
        {
            readiness = readiness with { State = ReadinessStates.Unknown, Reason = $"its check could not run: {problem}" };
        }

        var listed = CheckAttributes.FilesOf(primitive).Where(IsLocal)
            .Select(path => ListedFiles.LinesOf(path, _digests));
        return found with
        {
            Readiness = readiness with
            {
                Reason = SafeText.Of(readiness.Reason), Digests = readiness.Digests + string.Concat(listed),
            },
        };
    }

    private async Task<Observation> OfUnit(Primitive primitive, Configuration configuration, Func<string, bool> isLocal)
    {
        var unit = await systemd.Inspect(primitive.Id, primitive.Agent!.Type, s_timeout);
        var found = UnitReadiness.Of(unit, isLocal, _digests);
        var state = await _localState.Observe(primitive, configuration, unit);
        return found with { Readiness = found.Readiness with { LocalState = state } };
    }

    private async Task<string?> WhyCannotRun(ServiceCheck check) =>
        ScriptProblems.WhyCannotRun(check.User, check.Command)
        ?? ((await ScriptSecrets.Resolve(check.Command, Secrets, default)).Error is [_, ..] error ? error : null);

    // Only an OCF agent knows which programs it needs. A new program changes its directory, and that causes a probe.
    private Observation OfOcf(AgentName agent, Primitive primitive, Configuration configuration)
    {
        var (error, installation, _) = Find(agent);
        var readiness = error.Length == 0 ? Prerequisites.OfDevice(primitive, configuration) : OfProblem(error);
        return new Observation(readiness) { Installation = installation };
    }

    private Installed Find(AgentName agent)
    {
        if (_installed.GetValueOrDefault(agent) is { Error: "" } known
            && TimeProvider.System.GetElapsedTime(known.FoundAt) < Observation.ShortInterval / 2)
        {
            return known;
        }

        return _installed[agent] = new Installed(
            AgentPaths.Find(ocfRoot, agent).Error,
            $"{AgentPaths.SearchPath.Split(':').Max(Directory.GetLastWriteTimeUtc).Ticks}",
            TimeProvider.System.GetTimestamp());
    }

    private static ResourceReadiness OfProblem(string problem) =>
        problem.Length == 0 ? ResourceReadiness.Ready : ResourceReadiness.NotReady(problem);

    private sealed record Installed(string Error, string Installation, long FoundAt);
}
