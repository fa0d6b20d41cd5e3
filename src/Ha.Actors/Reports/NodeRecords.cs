using Ha.Actors.Execution;
using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Actors.Reports;

/// <summary>Declares the transient attributes in which a daemon describes its own host.</summary>
public static class NodeRecords
{
    /// <summary>Pacemaker is running. The value is the path of its own crm_attribute.</summary>
    public const string Pacemaker = "#pacemaker-running";

    /// <summary>A takeover has started the daemon, which has no configuration yet.</summary>
    public const string Takeover = "#takeover-unfinished";

    /// <summary>Why the web certificate must be replaced.</summary>
    public const string Certificate = "#web-certificate";

    /// <summary>The addresses of node.conf on which the daemon cannot listen, and why.</summary>
    public const string Listeners = "#listeners-failed";

    /// <summary>The first setting of this host that endangers the cluster's storage.</summary>
    public const string UnsafeStorage = "#storage-unsafe";

    /// <summary>An event that the node has observed without quorum.</summary>
    public const string LocalEvent = "#local-event";

    // Nothing reads it, but 1.1 publishes it, also on a witness. Remove this in 1.3.
    private const string CompletesRestarts = "#ha-completes-restarts";

    /// <summary>A witness may write only what describes itself. The time zone, for one, affects other nodes.</summary>
    public static IReadOnlyList<RecordKind> Kinds { get; } =
    [
        .. OfEveryNode("the daemon", NodeVersions.Attribute, NodeVersions.LevelAttribute, CompletesRestarts),
        .. OfEveryNode("the daemon", DiskReport.Attribute, LinkReport.Attribute, DaemonGraceReport.Attribute, Pacemaker),
        .. OfEveryNode("the membership", NodeKeyRules.Attribute, NodeKeyRules.RotationAttribute),
        .. OfEveryNode("alerts", FailingAlerts.Attribute, LocalEvent),
        .. OfEveryNode("the web UI", Certificate, Listeners),
        .. OfEveryNode("'ha node patch'", WitnessRules.PatchRequestAttribute),
        .. OfEveryNode("fencing", SbdReport.Attribute),
        .. RecordKind.Attributes("fencing", WatchdogProof.DriverAttribute),
        .. RecordKind.Attributes("the daemon", Takeover, ClusterTimeZone.Attribute, UnsafeStorage),
        .. RecordKind.Attributes("the daemon", ThirdPartyReport.Attribute, HolderFinding.Attribute),
        .. RecordKind.Attributes("the daemon", DoubleRun.Attribute, PacketLossReport.Attribute),
        .. RecordKind.Attributes("the daemon", HolderFinding.ClaimsAttribute, StoreReport.Attribute),
    ];

    /// <summary>Returns true if a witness may set the attribute. Two such attributes are public, and no
    /// records.</summary>
    public static bool IsWritableByWitness(string name) => name is LeaveMachine.Attribute or "maintenance"
        || Kinds.Any(kind => kind.IsWritableByWitness && kind.Pattern == name);

    private static IEnumerable<RecordKind> OfEveryNode(string owner, params IEnumerable<string> names) =>
        RecordKind.Attributes(owner, names).Select(kind => kind with { IsWritableByWitness = true });
}
