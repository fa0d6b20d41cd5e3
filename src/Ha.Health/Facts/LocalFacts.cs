using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Health.Facts;

/// <summary>What the responding daemon has observed in addition to the committed state.</summary>
internal sealed record LocalFacts
{
    public static LocalFacts None { get; } = new();

    /// <summary>True if this daemon has been in an epoch, and so has probed the resources on its host.</summary>
    public bool WasActive { get; init; }

    /// <summary>True if this node has reported that it lost quorum, and has not been in an epoch since.</summary>
    public bool HasLostQuorum { get; init; }

    /// <summary>The last result of each resource on this node since the node left its epoch. In an epoch,
    /// only the failures that are not committed yet.</summary>
    public ValueList<CibChange.RecordResult> Results { get; init; }

    /// <summary>The primitives that this node has begun to stop or demote without the coordinator.</summary>
    public ValueList<string> StopsBegun { get; init; }

    /// <summary>When this node reported each currently unreachable node as lost, in Unix seconds. Empty in an
    /// epoch.</summary>
    public ValueMap<long> LostAt { get; init; }

    /// <summary>Returns when a resource (first argument) last changed its state on a node, in Unix seconds. Unlike the
    /// CIB, this is not reset by the probes after a daemon restart. Null if unknown.</summary>
    public Func<string, string, long?> ChangedAt { get; init; } = static (_, _) => null;

    /// <summary>Returns the recent events, oldest first.</summary>
    public Func<IReadOnlyList<EventReply>> Events { get; init; } = static () => [];

    /// <summary>See <see cref="SettledRules.HasNothingToStart"/>.</summary>
    public bool IsLogQuiet { get; init; } = true;

    /// <summary>Returns the facts after an observation at a time in Unix seconds.</summary>
    public LocalFacts After(LocalEvent observed, ReplicaView view, long now) => observed switch
    {
        _ when view.IsActive => this,
        LocalEvent.OperationEnded ended => WithUncommitted(ended.Result),
        LocalEvent.NodeLost lost => this with { LostAt = LostAt.SetItem(lost.Node, now) },
        LocalEvent.QuorumLost => this with { HasLostQuorum = true },
        _ => this,
    };

    /// <summary>Returns the facts without those that a new view has made obsolete.</summary>
    public LocalFacts After(ReplicaView view)
    {
        if (!view.IsActive)
        {
            return this with { LostAt = view.Hosts.Aggregate(LostAt, (lost, node) => lost.Remove(node)) };
        }

        return WasActive && !HasLostQuorum && Results.IsEmpty && LostAt.IsEmpty ? this : new LocalFacts
        {
            WasActive = true,
            Results = Results.Where(one => HealthRules.IsUncommittedFailure(view.Cib, one)).ToValueList(),
        };
    }

    /// <summary>Returns the facts with a result that is not committed yet.</summary>
    public LocalFacts WithUncommitted(CibChange.RecordResult result) =>
        this with { Results = Results.Where(one => one.ResourceId != result.ResourceId).Append(result).ToValueList() };

    /// <summary>Returns the last local result of a primitive or one of its instances, or null.</summary>
    public CibChange.RecordResult? ResultOf(string resource) =>
        Results.LastOrDefault(result => InstanceId.ResourceOf(result.ResourceId) == resource);

    /// <summary>True if this node has stopped the resource on its own.</summary>
    public bool HasStopped(string resource) =>
        ResultOf(resource) is { Failure: null, Entry.Operation: OperationName.Stop };
}
