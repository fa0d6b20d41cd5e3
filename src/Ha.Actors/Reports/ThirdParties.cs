using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Network;

namespace Ha.Actors.Reports;

/// <summary>Pings the hosts that <see cref="ThirdPartyRules"/> choose.</summary>
internal static class ThirdParties
{
    // Below the delay of a warning, so that the nodes agree before an alert is due.
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);

    /// <summary>Returns the source of this node's <see cref="ThirdPartyReport"/>.</summary>
    public static ReportSource Source(IHostNetwork network) =>
        new ReportSource.Observed(ThirdPartyReport.Attribute, view => Observe(network, view))
        {
            Interval = s_interval,
            IsNeeded = view => view.IsActive && ThirdPartyRules.AppliesTo(view.Cib.Configuration, view.Self),
        };

    /// <summary>Returns as soon as one of the addresses answers.</summary>
    public static async Task<bool> AnyAnswers(IHostNetwork network, Cib cib, ValueList<string> addresses)
    {
        var pending = addresses.Select(address => Ask(network, cib, address)).ToList();
        while (pending.Count > 0)
        {
            var done = await Task.WhenAny(pending);
            if (await done)
            {
                return true;
            }

            pending.Remove(done);
        }

        return false;
    }

    private static async Task<string?> Observe(IHostNetwork network, ReplicaView view)
    {
        var found = await network.Survey(ThirdPartyRules.VirtualIps(view.Cib.Configuration));
        var candidates = ThirdPartyRules.Candidates(view.Cib, view.Self, found);
        var answers = await Task.WhenAll(candidates.Select(address => Ask(network, view.Cib, address)));
        return ThirdPartyRules.Next(view.Cib, view.Self, found, [.. candidates.Where((_, at) => answers[at])]).ToText();
    }

    private static Task<bool> Ask(IHostNetwork network, Cib cib, string address) =>
        network.Answers(address, isNeighbor: ThirdPartiesOption.Of(cib.Configuration) is null);
}
