using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>The data that <see cref="NodeHost"/> passes to its commit listeners whenever this node's copy of the
/// replicated state changes.</summary>
/// <param name="Before">The CIB before the changes.</param>
/// <param name="View">The state after the changes.</param>
/// <param name="Changes">The newly committed changes. Empty if only the epoch's state changed.</param>
/// <param name="Now">This host's wall clock.</param>
/// <param name="ClockOffset">This host's wall clock minus the cluster clock, which timestamps the changes.</param>
internal sealed record CommitBatch(
    Cib Before, ReplicaView View, ValueList<CommittedChange> Changes, DateTimeOffset Now, TimeSpan ClockOffset);
