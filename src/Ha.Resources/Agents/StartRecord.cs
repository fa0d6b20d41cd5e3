using Ha.InformationBase.Model;

namespace Ha.Resources.Agents;

/// <summary>Tracks which resources may have been started on this host since it booted.</summary>
/// <remarks>
/// <para>This record determines a resource's state when its agent cannot be executed, for example because the agent,
/// its interpreter or a secret is missing, or when a built-in agent rejects its parameters. A resource that was never
/// started on this host is stopped and needs no stop action. A resource that was started may still be running.</para>
/// <para>Code that runs agents must call <see cref="BeforeOperation"/> before each operation and
/// <see cref="AfterOperation"/> after it.</para>
/// </remarks>
public class StartRecord
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _exceptions = new(StringComparer.Ordinal);

    // The exit reasons of the starts that were rejected as misconfigured, until the stop that follows.
    private readonly Dictionary<string, string> _rejected = new(StringComparer.Ordinal);

    /// <summary>True if unlisted resources are assumed to be possibly running, because a previous daemon process may
    /// have started resources without recording them.</summary>
    protected bool MayRunByDefault { get; init; }

    /// <summary>The resources that are known to differ from the default given by
    /// <see cref="MayRunByDefault"/>.</summary>
    protected IReadOnlyCollection<string> Exceptions => _exceptions;

    /// <summary>True if any resource may be running on this host.</summary>
    public bool MayRunAny
    {
        get
        {
            lock (_gate)
            {
                return MayRunByDefault || _exceptions.Count > 0;
            }
        }
    }

    /// <summary>True unless the resource or clone instance is known not to be running on this host.</summary>
    public bool MayRun(string resource)
    {
        lock (_gate)
        {
            return _exceptions.Contains(resource) != MayRunByDefault;
        }
    }

    /// <summary>Records that an operation is about to begin. A resource counts as possibly running from the moment its
    /// start begins.</summary>
    /// <returns>Whether the resource may have been running before. Pass this to <see cref="AfterOperation"/>.</returns>
    public bool BeforeOperation(AgentRequest request)
    {
        var mayRun = MayRun(request.ResourceId);
        if (request.Action is OperationName.Start or OperationName.MigrateFrom)
        {
            SetMayRun(request.ResourceId, mayRun: true);
        }

        return mayRun;
    }

    /// <summary>Records the result of an operation.</summary>
    /// <param name="mayHaveRun">The value that <see cref="BeforeOperation"/> returned.</param>
    /// <returns>The result to report, which is adjusted if the agent could not be executed.</returns>
    public AgentResult AfterOperation(AgentRequest request, AgentResult result, bool mayHaveRun)
    {
        if (!result.WasRun)
        {
            SetMayRun(request.ResourceId, mayHaveRun);
            return WithoutAgent(request, result, mayHaveRun);
        }

        switch (request.Action, result.Status, result.ExitCode)
        {
            case ("stop", OperationStatus.Done, 0) or ("monitor", OperationStatus.Done, 7):
                SetMayRun(request.ResourceId, mayRun: false);
                break;
            case ("monitor", OperationStatus.Done, 0 or 8 or 9 or 190 or 191):
                SetMayRun(request.ResourceId, mayRun: true);
                break;
        }

        return WithCauseOfStart(request, result);
    }

    /// <summary>Adds previously saved resources to <see cref="Exceptions"/>.</summary>
    protected void Restore(IEnumerable<string> named) => _exceptions.UnionWith(named);

    /// <summary>Persists the record for the next daemon process. The caller ensures that the record does not change
    /// during this call.</summary>
    protected virtual void Save()
    {
    }

    private static AgentResult WithoutAgent(AgentRequest request, AgentResult result, bool mayRun) =>
        (request.Action, request.Interval.Ticks, mayRun) switch
        {
            // The start reports the mistake. Unlike a failed probe, it is repeated when the parameters change.
            ("monitor", 0, false) when result.ExitCode == OcfExit.Misconfigured =>
                result with { Status = OperationStatus.Done, ExitCode = OcfExit.NotRunning },
            ("monitor", 0, false) => result with { Status = OperationStatus.NotInstalled, ExitCode = 5 },
            // Report a generic error, because a probe result of "not installed" would mean that the resource is
            // stopped.
            ("monitor", 0, true) => result with
            {
                Status = OperationStatus.Error,
                ExitCode = 1,
                ExitReason = SafeText.Of($"the resource may still be running on this node, but cannot be probed: {result.ExitReason}"),
            },
            ("stop", _, false) => result with { Status = OperationStatus.Done, ExitCode = 0 },
            _ => result,
        };

    // An agent that has rejected its parameters at the start may fail the stop with any code. The history keeps only
    // the last failure, so the stop must carry the cause. It still fails, as the agent may have started something.
    private AgentResult WithCauseOfStart(AgentRequest request, AgentResult result)
    {
        lock (_gate)
        {
            if (request.Action is not (OperationName.Start or OperationName.Stop))
            {
                return result;
            }

            var wasRejected = _rejected.Remove(request.ResourceId, out var cause);
            if (request.Action == OperationName.Start && result.ExitCode == OcfExit.Misconfigured)
            {
                _rejected[request.ResourceId] = result.ExitReason;
            }

            var reason = cause is [_, ..] ? cause : result.ExitReason;
            return wasRejected && request.Action == OperationName.Stop
                && result is { Status: OperationStatus.Done, ExitCode: not (OcfExit.Ok or OcfExit.NotRunning) }
                ? result with { ExitCode = OcfExit.Misconfigured, ExitReason = reason }
                : result;
        }
    }

    private void SetMayRun(string resource, bool mayRun)
    {
        lock (_gate)
        {
            if (mayRun != MayRunByDefault ? _exceptions.Add(resource) : _exceptions.Remove(resource))
            {
                Save();
            }
        }
    }
}
