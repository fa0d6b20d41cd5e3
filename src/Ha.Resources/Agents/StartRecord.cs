using Ha.InformationBase.Model;

namespace Ha.Resources.Agents;

/// <summary>What the cluster may have running on this host since it booted. An agent that cannot be run (it is missing,
/// not executable, its interpreter or its secret is not there) says nothing of its resource: this record does. What was
/// never started here is not there, and needs no stop; what was started may run, whatever became of its agent.
/// </summary>
/// <remarks>Everything that runs agents on a host asks it twice: <see cref="Begins"/> and <see cref="Ends"/>.</remarks>
public class StartRecord
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _others = new(StringComparer.Ordinal);

    /// <summary>What is taken of a resource that the record does not name. True where an earlier program may have
    /// started things of which nobody kept a record.</summary>
    protected bool IsOpen { get; init; }

    /// <summary>The resources of which the opposite is known.</summary>
    protected IReadOnlyCollection<string> Named => _others;

    /// <summary>True unless it is known that nothing of a resource (instance) was left running here.</summary>
    public bool MayRun(string resource)
    {
        lock (_gate)
        {
            return _others.Contains(resource) != IsOpen;
        }
    }

    /// <summary>An operation is about to begin: from a start on the resource may run.</summary>
    /// <returns>What <see cref="Ends"/> needs: whether it may have run before.</returns>
    public bool Begins(AgentRequest request)
    {
        var mayRun = MayRun(request.ResourceId);
        if (request.Action is "start" or "migrate_from")
        {
            Note(request.ResourceId, mayRun: true);
        }

        return mayRun;
    }

    /// <summary>An operation has ended.</summary>
    /// <param name="request">The operation.</param>
    /// <param name="result">What came of it.</param>
    /// <param name="mayHaveRun">What <see cref="Begins"/> said.</param>
    /// <returns>What is to be believed of it.</returns>
    public AgentResult Ends(AgentRequest request, AgentResult result, bool mayHaveRun)
    {
        if (!result.WasRun)
        {
            Note(request.ResourceId, mayHaveRun);
            return WithoutAgent(request, result, mayHaveRun);
        }

        switch (request.Action, result.Status, result.ExitCode)
        {
            case ("stop", OperationStatus.Done, 0) or ("monitor", OperationStatus.Done, 7):
                Note(request.ResourceId, mayRun: false);
                break;
            case ("monitor", OperationStatus.Done, 0 or 8 or 9 or 190 or 191):
                Note(request.ResourceId, mayRun: true);
                break;
        }

        return result;
    }

    /// <summary>Takes over what was kept.</summary>
    protected void Restore(IEnumerable<string> named) => _others.UnionWith(named);

    /// <summary>Keeps the record for the program that comes after this one. Called while nobody else changes it.
    /// </summary>
    protected virtual void Save()
    {
    }

    private static AgentResult WithoutAgent(AgentRequest request, AgentResult result, bool mayRun) =>
        (request.Action, request.Interval.Ticks, mayRun) switch
        {
            ("monitor", 0, false) => result with { Status = OperationStatus.NotInstalled, ExitCode = 5 },
            // "Not installed" would mean that it is stopped.
            ("monitor", 0, true) => result with
            {
                Status = OperationStatus.Error,
                ExitCode = 1,
                ExitReason = SafeText.Of($"it may run here, and cannot be looked at: {result.ExitReason}"),
            },
            ("stop", _, false) => result with { Status = OperationStatus.Done, ExitCode = 0 },
            _ => result,
        };

    private void Note(string resource, bool mayRun)
    {
        lock (_gate)
        {
            if (mayRun != IsOpen ? _others.Add(resource) : _others.Remove(resource))
            {
                Save();
            }
        }
    }
}
