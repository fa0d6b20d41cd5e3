using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A host that its watchdog has reset in a <see cref="TestRun"/>. Nothing else proves that, because firmware
/// or a hypervisor can disable a device unnoticed, and a failed host may have been reset by anything.</summary>
/// <param name="Node">The node.</param>
/// <param name="Driver">The watchdog's driver.</param>
/// <param name="Host">The <see cref="HostIdentity.Text"/> of the machine.</param>
/// <param name="At">When the host was back, in Unix seconds.</param>
public sealed record WatchdogProof(string Node, string Driver, string Host, long At)
{
    /// <summary>Returns the driver that a node relies on, or null if it has published none.</summary>
    public static string? DriverOf(NodeState? state) =>
        state?.Attributes.EffectiveValue(AttributeKeys.WatchdogDriver.Name);

    /// <summary>True if a node has a proof for its present driver and machine.</summary>
    public static bool Covers(Cib cib, NodeState state) => AllOf(cib).Any(proof =>
        proof.Node == state.Name && proof.Driver == DriverOf(state)
        && (HostIdentity.In(proof.Host), HostIdentity.In(state.Incarnation)) switch
        {
            ({ } tested, { } present) => tested.Match(present) is MachineMatch.Same or MachineMatch.Unknown,
            _ => true,
        });

    /// <summary>Returns the change that stores a node's proof, and forgets those of removed nodes.</summary>
    public static CibChange.SetProperty AfterReset(Cib cib, string node, string driver, long now)
    {
        List<WatchdogProof> proofs =
        [
            .. AllOf(cib)
                .Where(proof => proof.Node != node && cib.Configuration.Nodes.Any(one => one.Name == proof.Node)),
            new(node, driver, HostIdentity.In(cib.Status.Find(node)?.Incarnation)?.Text ?? "", now),
        ];
        return new(RecordKeys.WatchdogProofs.Name, RecordKeys.WatchdogProofs.Format(proofs), "");
    }

    private static IEnumerable<WatchdogProof> AllOf(Cib cib) =>
        (RecordKeys.WatchdogProofs.Of(cib.Configuration) ?? []).OfType<WatchdogProof>();
}
