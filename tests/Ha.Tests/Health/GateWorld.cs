using Ha.Actors.Replication;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Daemon;
using Ha.InformationBase.Model;

namespace Ha.Tests.Health;

/// <summary>Builds the input of the gate's rules.</summary>
internal static class GateWorld
{
    public static GateInput Input(
        Cib cib, CibChange change, long now, Consents? consents = null, params HostReport[] hosts) =>
        new(new ReplicaView("n1", cib, new EpochState.Active(1, ["n1"], "n1"), 9, ["n1"]), change, now, BuiltInAgents.Catalog)
        {
            Consents = consents ?? new(), Hosts = hosts,
        };
}
