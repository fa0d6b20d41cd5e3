using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Network;

namespace Ha.Actors.Checks;

/// <summary>What a service's own node has observed after other nodes' checks failed.</summary>
/// <param name="Clients">Its clients' traffic.</param>
/// <param name="PassesOwnCheck">True if the check passes on the node itself.</param>
/// <param name="AreCheckersFiltered">True if the failing nodes drop connections to the port too.</param>
internal sealed record HolderEvidence(ClientActivity Clients, bool PassesOwnCheck, bool AreCheckersFiltered);

/// <summary>Decides whether a service's own node confirms another node's failed check. Pure functions.</summary>
/// <remarks>A failed check is evidence about two nodes and the path between them. Served clients outweigh it only if
/// they have got further than the check: they connect where it cannot, or get large answers where it stalls. A wrong
/// answer to the check always counts, because clients may get the same.</remarks>
internal static class HolderRules
{
    // Port scans and banned clients fail all the time, and a site may have few real ones.
    private const int MaxMisses = 3;

    /// <summary>False if there is certainly nothing to observe. It is quicker than <see cref="ToObserve"/>.</summary>
    public static bool MayHaveFailure(Cib cib, string self) => RemoteChecks.HasAnyFailure(cib)
        || ClaimsOn(cib, self).Length > 0
        || ResourceReadiness.Report.Of(cib.Status.Find(self))?.Values.Any(one => one.IsStillUnreachable) is true;

    /// <summary>Returns the checked services that this node runs.</summary>
    public static IEnumerable<(ServiceEndpoint Endpoint, ServiceRun Run)> RunsOn(Cib cib, string self) =>
        from endpoint in ServiceEndpoint.AllOf(cib.Configuration).Values
        where !endpoint.IsBalancer && ActivityChecks.On(cib.Status.Find(self), endpoint.Resource) != Activity.Stopped
        let run = RemoteChecks.RunOf(cib, endpoint)
        where run?.Node == self
        select (endpoint, run);

    /// <summary>Returns those of them that it must observe.</summary>
    public static IEnumerable<(ServiceEndpoint Endpoint, ServiceRun Run)> ToObserve(Cib cib, string self) =>
        RunsOn(cib, self).Where(one => RemoteChecks.FailuresOf(cib, one.Endpoint, one.Run).Count > 0
            || RemoteChecks.HasLostCheckers(cib, one.Endpoint, one.Run)
            || ClaimsOn(cib, self).Contains(one.Endpoint.Key)
            || HolderFinding.Of(cib, one.Endpoint, one.Run) is { Verdict: HolderFinding.Duplicate });

    /// <summary>Returns the next finding about a run.</summary>
    public static HolderFinding Conclude(Cib cib, ServiceEndpoint endpoint, ServiceRun run, HolderEvidence evidence)
    {
        // A provider's router may answer ARP for every address.
        if (evidence.Clients.OtherMac.Length > 0
            && !ProviderAddressRules.AppliesTo(cib.Configuration, endpoint.AddressResource))
        {
            return new(run.Id, HolderFinding.Duplicate, evidence.Clients.OtherMac);
        }

        if (!evidence.PassesOwnCheck)
        {
            return new(run.Id, HolderFinding.Fails);
        }

        var stages = RemoteChecks.FailuresOf(cib, endpoint, run).ConvertAll(one => one.Result.Stage);
        if (stages.Contains(null))
        {
            return new(run.Id, HolderFinding.Nothing);
        }

        if (stages.Contains(RemoteChecks.Response) ? evidence.Clients.IsServedInFull : evidence.Clients.IsServed)
        {
            return new(run.Id, HolderFinding.Serves);
        }

        var reach = ThirdPartyReport.ReachOf(cib, run.Node);
        if (reach != Reach.No && HolderFinding.Of(cib, endpoint, run) is { Verdict: HolderFinding.Serves } last
            && last.Misses < MaxMisses)
        {
            return evidence.Clients.IsRefused ? last with { Misses = last.Misses + 1 } : last;
        }

        if (evidence.Clients.IsRefused || reach == Reach.No)
        {
            return new(run.Id, HolderFinding.Fails);
        }

        // Without a third party's answer, this node may be the one that receives nothing.
        var isFiltered = evidence.AreCheckersFiltered && reach == Reach.Yes;
        return new(run.Id, isFiltered ? HolderFinding.Filtered : HolderFinding.Nothing);
    }

    /// <summary>Returns an address of each node whose check cannot connect, or none if a check got further or an
    /// address is unknown.</summary>
    public static List<string> CheckersToTest(Cib cib, ServiceEndpoint endpoint, ServiceRun run)
    {
        var isV6 = endpoint.Check.Address!.AddressFamily == System.Net.Sockets.AddressFamily.InterNetworkV6;
        string? AddressOf(string node) =>
            ThirdPartyReport.Of(cib.Status.Find(node))?.Own.FirstOrDefault(own => own.Contains(':') == isV6);
        var addresses = RemoteChecks.FailuresOf(cib, endpoint, run)
            .ConvertAll(one => one.Result.Stage == RemoteChecks.Connect ? AddressOf(one.Node) : null);
        return addresses.Contains(null) ? [] : [.. addresses.OfType<string>()];
    }

    private static string[] ClaimsOn(Cib cib, string self) =>
        AttributeKeys.AddressClaims.TextOf(cib.Status.Find(self))?.Split(' ') ?? [];
}
