using System.Text;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Actors.Membership;

/// <summary>Turns a survivor's log into the log of a new cluster of one node, like etcd's force-new-cluster.</summary>
/// <remarks>The new log has a new cluster ID, so it never forms an epoch with a log of the old cluster. The other nodes
/// are removed and their IDs are not used again, so the engine rejects their connections.</remarks>
public static class RecoveryRules
{
    // The survivor may have missed changes of nodes.conf. Its new list must still outrank the list of any former node
    // that returns, so that the node adopts it and stops.
    private const int RevisionLead = 1000;

    /// <summary>Returns the recovered log, which consists of a snapshot, and its member list.</summary>
    /// <param name="log">The survivor's log. Its uncommitted entries are kept, because they may have been
    /// acknowledged.</param>
    /// <param name="engine">The survivor's nodes.conf.</param>
    /// <param name="self">The survivor, which must be in <paramref name="engine"/>.</param>
    /// <param name="clusterId">A new random cluster ID.</param>
    /// <param name="person">The administrator who confirmed that the other nodes are off.</param>
    /// <param name="now">The time in Unix seconds.</param>
    public static (ReplicaLog Log, MemberList Members) Recover(
        ReplicaLog log, MemberList engine, string self, string clusterId, string person, long now)
    {
        var cib = log.CommitTo(log.LastIndex, out _).Cib;
        var committed = MemberList.Of(cib.Configuration) ?? engine;
        var (own, isWitness) = (engine.Find(self)!, Witnesses.Contains(cib.Configuration, self));
        var members = new MemberList(
            Math.Max(engine.Revision, committed.Revision) + RevisionLead, Math.Max(engine.LastId, committed.LastId),
            [new ClusterMember(own.Id, self, 1, own.Addresses) { IsWitness = isWitness }]);

        // Fencing targets are included, or a failed fencing of a name that never existed would be reported forever.
        var others = cib.Status.Nodes.Where(state => !state.IsRemote).Select(state => state.Name)
            .Union(cib.Status.Fencing.Select(record => record.Target), StringComparer.Ordinal).Where(
                name => name != self);
        foreach (var lost in others.ToList())
        {
            var absent = cib.Status.Nodes.Select(state => state.Name == lost ? state with { IsMember = false } : state);
            cib = CibChanges.Apply(
                cib with { Status = cib.Status with { Nodes = absent.ToValueList() } },
                new CibChange.ConfirmOff(lost, person, $"'ha cluster recover' declared {lost} to be powered off and removed it from the cluster", now)).Cib;
        }

        cib = CibChanges.Apply(cib, members.Replacing(cib.Configuration, "")).Cib;
        var node = cib.Configuration.Nodes.FirstOrDefault(one => one.Name == self)
            ?? new Node { Name = self, Id = self, Addresses = own.Addresses };
        cib = cib.Revision == 0 ? cib : cib with
        {
            Revision = cib.Revision + 1,
            Configuration = cib.Configuration with { Nodes = [node with { Votes = 1 }] },
        };
        return (NewLog(log, cib, clusterId, person), members);
    }

    /// <summary>Returns the first log of a cluster that is restored from a backup on empty hosts. This node has the
    /// only vote, and the others are learners. The cluster is in maintenance mode, because the hosts may not have their
    /// data yet.</summary>
    /// <param name="empty">An empty log.</param>
    /// <param name="backup">The configuration from the backup.</param>
    /// <param name="nodes">The nodes, with the votes that they will have once they have joined.</param>
    /// <param name="self">This node, which must be in <paramref name="nodes"/>.</param>
    /// <param name="clusterId">A new random cluster ID.</param>
    /// <param name="person">The administrator.</param>
    public static (ReplicaLog Log, MemberList Members) Restore(
        ReplicaLog empty, CibChange.SetConfiguration backup, MemberList nodes, string self, string clusterId,
        string person)
    {
        var members = nodes with
        {
            Members = nodes.Members.Select(node => new ClusterMember(
                node.Id, node.Name, node.Name == self ? 1 : 0, node.Addresses)
            {
                WantedVotes = node.Name == self && node.Votes == 1 ? null : node.WantedVotes ?? node.Votes,
                IsWitness = Witnesses.Contains(backup.Configuration, node.Name),
            }).ToValueList(),
        };
        var configured = members.Members.Select(member =>
        {
            var node = backup.Configuration.Nodes.FirstOrDefault(one => one.Name == member.Name)
                ?? new Node { Name = member.Name, Id = member.Name };
            return node with { Votes = member.Votes, Addresses = node.Addresses.IsEmpty ? [] : member.Addresses };
        });
        var configuration = backup.Configuration with { Nodes = configured.ToValueList() };
        var cib = CibChanges.Apply(Cib.Empty, backup with { Configuration = configuration, ExpectedRevision = null })
            .Cib;
        cib = CibChanges.Apply(cib, members.Replacing(cib.Configuration, "")).Cib;

        // A drain or a node's maintenance mode was meant for a host that no longer exists.
        string[] modes = [AttributeName.Standby, AttributeName.Maintenance];
        cib = members.Members.SelectMany(_ => modes, (member, name) =>
                new CibChange.SetAttribute(member.Name, name, null, IsPermanent: true, ""))
            .Aggregate(cib, (state, change) => CibChanges.Apply(state, change).Cib);
        cib = CibChanges.Apply(cib, new CibChange.SetProperty(MaintenanceRules.Option, "true", "")).Cib;
        return (NewLog(empty, cib, clusterId, person), members);
    }

    private static ReplicaLog NewLog(ReplicaLog log, Cib cib, string clusterId, string person)
    {
        var (index, epoch) = (log.LastIndex + 1, log.Meta.Promised + 1);
        return new ReplicaLog
        {
            Meta = new LogMeta(clusterId, epoch, epoch, index, []),
            SnapshotIndex = index,
            SnapshotHash = ReplicaLog.HashOf(log.LastHash, index, epoch, "recover", person, Encoding.UTF8.GetBytes(clusterId)),
            SnapshotCib = cib,
            CommitIndex = index,
            Cib = cib,
        };
    }

    /// <summary>Writes a recovered log over the old one in one transaction.</summary>
    public static Task Install(ILogStore store, ReplicaLog recovered, CancellationToken cancel) => store.Adopt(
        recovered.SnapshotIndex,
        new LogSnapshot(
            recovered.SnapshotIndex, recovered.Meta.LogEpoch, recovered.SnapshotHash, SnapshotCodec.Encode(recovered)),
        [], recovered.Meta, cancel);
}
