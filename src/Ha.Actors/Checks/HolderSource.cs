using System.Net;
using Ha.Actors.Replication;
using Ha.Actors.Reports;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Network;
using Ha.Resources.Readiness;

namespace Ha.Actors.Checks;

/// <summary>Observes the clients of this node's services while another node's check of them fails.</summary>
internal static class HolderSource
{
    // Each observation captures packets. Further services get no finding of their own.
    private const int MaxObserved = 16;

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_claimInterval = TimeSpan.FromSeconds(20);

    /// <summary>Returns the source of this node's <see cref="HolderFinding"/>s.</summary>
    public static ReportSource Of(IHostNetwork network, IServiceProbes probes) =>
        new ReportSource.Observed(AttributeKeys.HolderFindings.Name, view => Observe(network, probes, view))
        {
            Interval = s_pause,
            IsNeeded = view => view.IsActive && (ReportRules.Has(view, AttributeKeys.HolderFindings)
                || (HolderRules.MayHaveFailure(view.Cib, view.Self)
                    && HolderRules.ToObserve(view.Cib, view.Self).Any())),
        };

    /// <summary>Returns the source that looks for duplicates of this node's addresses. The checking nodes keep their
    /// neighbor entries, so their checks pass while new clients reach the other machine.</summary>
    public static ReportSource OfClaims(IHostNetwork network) =>
        new ReportSource.Observed(AttributeKeys.AddressClaims.Name, view => ObserveClaims(network, view))
        {
            Interval = s_claimInterval,
            IsNeeded = view => view.IsActive && (ReportRules.Has(view, AttributeKeys.AddressClaims)
                || ServiceEndpoint.AllOf(view.Cib.Configuration).Count > 0),
        };

    private static async Task<string?> ObserveClaims(IHostNetwork network, ReplicaView view)
    {
        var own = HolderRules.RunsOn(view.Cib, view.Self).Select(one => one.Endpoint)
            .Where(one => !ProviderAddressRules.AppliesTo(view.Cib.Configuration, one.AddressResource))
            .Take(MaxObserved).ToList();
        var answers = await Task.WhenAll(own.Select(one => network.Claimants(one.Check.Address!, isUrgent: false)));
        return string.Join(' ', own.Where((_, index) => !answers[index].IsEmpty).Select(endpoint => endpoint.Key))
            is [_, ..] names ? names : null;
    }

    private static async Task<string?> Observe(IHostNetwork network, IServiceProbes probes, ReplicaView view)
    {
        async Task<KeyValuePair<string, HolderFinding>> Find((ServiceEndpoint Endpoint, ServiceRun Run) one, int index)
        {
            var evidence = index >= MaxObserved ? new HolderEvidence(new(), PassesOwnCheck: true, false)
                : await Collect(network, probes, view.Cib, one.Endpoint, one.Run);
            return new(one.Endpoint.Key, HolderRules.Conclude(view.Cib, one.Endpoint, one.Run, evidence));
        }

        var findings = await Task.WhenAll(HolderRules.ToObserve(view.Cib, view.Self).Select(Find));
        return findings.Length == 0 ? null
            : HolderFinding.Report.Store(view.Self, ValueMap<HolderFinding>.Of(findings)).Value;
    }

    private static async Task<HolderEvidence> Collect(
        IHostNetwork network, IServiceProbes probes, Cib cib, ServiceEndpoint endpoint, ServiceRun run)
    {
        var service = new IPEndPoint(endpoint.Check.Address!, endpoint.Check.Port ?? 0);
        var clients = network.Watch(service, [.. ThirdPartyRules.OfNodes(cib)]);
        var own = probes.Check(endpoint.Resource, endpoint.Check, isRemote: false);
        var filtered = await Task.WhenAll(HolderRules.CheckersToTest(cib, endpoint, run)
            .Select(address => network.IsFiltered(address, service.Port)));
        return new HolderEvidence(await clients, (await own).IsGood, filtered.Length > 0 && !filtered.Contains(false));
    }
}
