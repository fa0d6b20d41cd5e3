using Akka.Actor;
using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Actors.Reports;

/// <summary>Keeps this node's <see cref="NodeReport{T}"/> up to date. Its actor calls it regularly, because a proposal
/// can be lost, and because a rejoin clears the attribute.</summary>
/// <param name="replica">Commits the report.</param>
/// <param name="report">The attribute.</param>
/// <param name="requestPrefix">Makes the request IDs unique in the cluster.</param>
internal sealed class ReportPublisher<T>(IActorRef replica, NodeReport<T> report, string requestPrefix)
    where T : class
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(5);

    private (ValueMap<T> Entries, long Epoch, string Incarnation, TimeSpan At)? _proposed;
    private long _requests;

    public void Publish(ReplicaView view, ValueMap<T> entries, TimeSpan now)
    {
        if (view.Epoch is not EpochState.Active { Number: var epoch }
            || view.Cib.Status.Find(view.Self) is not { IsProcessUp: true, Join: "member" } self)
        {
            return;
        }

        var expected = _proposed is { } last && (last.Epoch, last.Incarnation) == (epoch, self.Incarnation)
            && now - last.At < s_deadline ? last.Entries : report.Of(self);
        if (expected != entries)
        {
            _proposed = (entries, epoch, self.Incarnation, now);
            replica.Tell(new ReplicaMessage.Propose(
                $"{requestPrefix}{_requests++}", view.Self, report.Store(view.Self, entries), view.Scaled(s_deadline))
            {
                OnlyInEpoch = epoch,
            });
        }
    }
}
