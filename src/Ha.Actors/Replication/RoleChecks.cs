using Ha.Actors.Membership;
using Ha.InformationBase.Model;

namespace Ha.Actors.Replication;

/// <summary>Limits a restricted member, which is a witness, to voting and to keeping the log.</summary>
/// <remarks>
/// <para>It never leads an epoch, because the leader decides what enters the log. The leader accepts only the changes
/// that <see cref="WitnessRules.MayPropose"/> allows, and records them under the sender's name.</para>
/// <para>Its fence basis and its clock are ignored. It could otherwise declare a running node fenced.</para>
/// <para>Its log becomes the base only if no full member's log can be used instead, and is then verified with
/// <see cref="LogSignatures"/>.</para>
/// </remarks>
internal static class RoleChecks
{
    private const int MaxOperationBytes = 16 * 1024;

    // Far above any real epoch. A promise near the end of the range would leave no number for a later one.
    private const long MaxEpoch = 1L << 48;

    public static bool HasRestricted(ReplicaState state) => state.Nodes.Any(static node => node.IsRestricted);

    public static bool IsRestricted(ReplicaState state, uint id)
    {
        foreach (var node in state.Nodes)
        {
            if (node.NodeId == id)
            {
                return node.IsRestricted;
            }
        }

        return false;
    }

    /// <summary>Returns as much of a message as its sender's role allows, or null to drop it.</summary>
    public static ClusterMessage? Allowed(ReplicaState state, uint sender, ClusterMessage message) =>
        IsRestricted(state, sender) ? AllowedIfRestricted(state, sender, message) : message;

    /// <summary>Returns the nodes that may propose an epoch. A learner does so only if witnesses alone have a
    /// log.</summary>
    public static List<uint> Proposers(ReplicaState state, List<uint> voters, List<uint> answered) =>
        voters.FindAll(node => !IsRestricted(state, node)) is { Count: > 0 } full
            ? full : answered.FindAll(node => !IsRestricted(state, node));

    /// <summary>Returns the end of a promised log as the proposer lists it. A restricted member's log gets the lowest
    /// rank if every committed entry is also on a full member. The proposer decides this for all, because nodes may
    /// briefly disagree about roles, and must never choose different bases.</summary>
    public static LogPosition RankedLog(ReplicaState state, ReplicaPhase.Promising promising, uint node)
    {
        var log = promising.Promises[node].Log;
        if (!IsRestricted(state, node))
        {
            return log;
        }

        var full = FormationChecks.PromisedVoters(promising).FindAll(voter => !IsRestricted(state, voter));
        var hasEqual = full.Exists(voter => VoteChecks.IsAtLeastAsUpToDate(promising.Promises[voter].Log, log));
        var hasAll = state.Nodes.All(one => one.IsRestricted || full.Contains(one.NodeId));
        var hasHalf = VoteChecks.IsAtLeastHalf(state, VoteChecks.Votes(state, full));
        return hasEqual || (hasAll && hasHalf) ? log with { Epoch = 0 } : log;
    }

    private static ClusterMessage? AllowedIfRestricted(ReplicaState state, uint sender, ClusterMessage message)
    {
        var name = state.NameOf(sender);
        return message switch
        {
            ClusterMessage.Status { Promised: > MaxEpoch } or ClusterMessage.Refuse { Promised: > MaxEpoch } => null,
            ClusterMessage.Status status => status with
            {
                FenceBasis = status.FenceBasis.HasStopped(name) ? [BasisEntry.Stopped(name)] : [], Seconds = 0,
            },
            ClusterMessage.Operation operation =>
                IsOwnStatus(state, sender, operation) ? operation with { Principal = name } : null,
            ClusterMessage.Promise or ClusterMessage.Refuse or ClusterMessage.Transfer or ClusterMessage.Adopted
                or ClusterMessage.Persisted or ClusterMessage.Digest => message,
            _ => null,
        };
    }

    private static bool IsOwnStatus(ReplicaState state, uint sender, ClusterMessage.Operation operation) =>
        operation.Change.Length + operation.RequestId.Length <= MaxOperationBytes
        && !IsRequestOfOther(state, sender, operation.RequestId)
        && CibCodec.TryDecode(operation.Change.Span, out CibChange? change, out _)
        && WitnessRules.MayPropose(state.NameOf(sender), change!);

    // A daemon's request IDs are its incarnation and a counter. If another member used the next one first, the real
    // change would be dropped as a duplicate, and reported as committed.
    private static bool IsRequestOfOther(ReplicaState state, uint sender, string requestId) =>
        requestId.StartsWith(CommitMachine.StartPrefix, StringComparison.Ordinal)
        || (state.Phase is ReplicaPhase.Working working && working.Promises.Any(promise =>
            promise.Key != sender && requestId.StartsWith(promise.Value.Incarnation, StringComparison.Ordinal)));
}
