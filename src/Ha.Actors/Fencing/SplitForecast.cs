using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>What <see cref="FenceRaceRules"/> would decide in a pair now.</summary>
/// <param name="Survivor">The node that fences first if both run and lose each other; null if chance decides.</param>
/// <param name="FencedAfter">For each node, the longest time from its hang until its fencing begins.</param>
public sealed record SplitForecast(string? Survivor, ValueMap<TimeSpan> FencedAfter)
{
    /// <summary>Returns the forecast, or null unless two running voters would settle a split by fencing.</summary>
    public static SplitForecast? Of(ReplicaView view, long now)
    {
        var configuration = view.Cib.Configuration;
        if (view.Epoch is not EpochState.Active epoch || !configuration.IsFencingEnabled
            || configuration.IsInMaintenance || configuration.Property(RecordKeys.WitnessStore.Name) is not null
            || configuration.Nodes.Where(node => node is { Kind: NodeKind.Member, Votes: > 0 }).Take(3)
                .Select(node => node.Name).ToList() is not [var one, var other] names
            || names.Exists(name => !epoch.Members.Contains(name) || Witnesses.Contains(configuration, name)
                || FencingDevices.Attempts(configuration, name).IsEmpty))
        {
            return null;
        }

        var (first, second) = (WaitsOf(view, one, other, now), WaitsOf(view, other, one, now));
        return new SplitForecast(
            first.Longest < second.Shortest ? one : second.Longest < first.Shortest ? other : null,
            ValueMap<TimeSpan>.Of([
                new(one, view.DetectionTime + second.ForHung), new(other, view.DetectionTime + first.ForHung),
            ]));
    }

    private static (TimeSpan Shortest, TimeSpan Longest, TimeSpan ForHung) WaitsOf(
        ReplicaView view, string self, string target, long now)
    {
        var (cib, alone) = (view.Cib, view with { Self = self, Hosts = [self], LinkMembers = [self] });
        var fault = ThirdPartyReport.Of(cib.Status.Find(self)) is not { } own ? NetworkFault.None
            : Standings.FaultOf(own, ThirdPartyReport.OfRunning(cib).Select(one => one.Report));
        var priority = FencingFacts.PriorityDelay(cib, [self], target, now);
        var parameters = FencingDevices.ParametersOf(FencingDevices.Attempts(cib.Configuration, target)[0][0]);
        TimeSpan Wait(Presence presence, double share) => FenceRaceRules.Delay(alone, target, fault, presence, priority)
            + FencingDevices.DelayOf(parameters, target, share);

        var ofHung = PeerLinkRules.Of(alone) is null ? Presence.TwoWay : Presence.Silent;
        return (Wait(Presence.TwoWay, 0), Wait(Presence.TwoWay, 1), Wait(ofHung, 1));
    }
}
