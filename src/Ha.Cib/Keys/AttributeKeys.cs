using Ha.InformationBase.Checks;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Keys;

/// <summary>Declares the transient attributes in which a daemon describes its own host.</summary>
public static class AttributeKeys
{
    private const string Daemon = "the daemon";

    // Each declaration adds itself, so this field must be the first.
    private static readonly List<RecordKind> s_kinds =
    [
        // Nothing reads it, but 1.1 publishes it, also on a witness. Remove this in 1.3.
        RecordKind.Attribute(Daemon, "#ha-completes-restarts") with { IsWritableByWitness = true },
    ];

    /// <summary>The version of ha.</summary>
    public static readonly AttributeKey Version = Text("#ha-version", Daemon, ofWitness: true);

    /// <summary>The daemon's feature level, which it publishes before its version.</summary>
    public static readonly AttributeKey FeatureLevel = Text("#ha-feature-level", Daemon, ofWitness: true);

    /// <summary>The path of the state directory, while its file system is full.</summary>
    public static readonly AttributeKey DiskFull = Text("#ha-disk-full", Daemon, ofWitness: true);

    /// <summary>The peers to which the node has a broken link.</summary>
    public static readonly AttributeKey LinkDown = Text("#ha-link-down", Daemon, ofWitness: true);

    /// <summary>A number of seconds, followed by " restart" during a restart.</summary>
    public static readonly AttributeKey DaemonGrace = Text("#ha-daemon-grace", Daemon, ofWitness: true);

    /// <summary>Pacemaker is running. The value is the path of its own crm_attribute.</summary>
    public static readonly AttributeKey Pacemaker = Text("#pacemaker-running", Daemon, ofWitness: true);

    /// <summary>The transient node attribute with a node's public key, until the conversion.</summary>
    public static readonly AttributeKey NodeKey = Text("#ha-node-key", "the membership", ofWitness: true);

    /// <summary>The transient attribute of a node on which a key rotation has left two cluster keys.</summary>
    public static readonly AttributeKey KeyRotation = Text("#key-rotation-unfinished", "the membership", ofWitness: true);

    /// <summary>An event that the node has observed without quorum. Every node adds it to its history.</summary>
    public static readonly AttributeKey LocalEvent = Text("#local-event", "alerts", ofWitness: true);

    /// <summary>Why the web certificate must be replaced.</summary>
    public static readonly AttributeKey Certificate = Text("#web-certificate", "the web UI", ofWitness: true);

    /// <summary>The addresses of node.conf on which the daemon cannot listen, and why.</summary>
    public static readonly AttributeKey Listeners = Text("#listeners-failed", "the web UI", ofWitness: true);

    /// <summary>A witness asks for its turn in <c>ha node patch</c>.</summary>
    public static readonly AttributeKey PatchRequest = Text("#patch-request", "'ha node patch'", ofWitness: true);

    /// <summary>Why <c>fence_sbd</c> could not reset the node, as text for display.</summary>
    public static readonly AttributeKey SbdProblem = Text("#ha-sbd-problem", "fencing", ofWitness: true);

    /// <summary>The IDs of the alerts whose last delivery by the node has failed.</summary>
    public static readonly AttributeKey<string[]> FailingAlerts =
        Add(new AttributeKey<string[]>("#ha-failing-alerts", () => RecordJson.Default.StringArray), "alerts", ofWitness: true);

    /// <summary>The watchdog driver that the node relies on. Release 1.1 publishes none.</summary>
    public static readonly AttributeKey WatchdogDriver = Text("#ha-watchdog-driver", "fencing");

    /// <summary>A takeover has started the daemon, which has no configuration yet.</summary>
    public static readonly AttributeKey Takeover = Text("#takeover-unfinished", Daemon);

    /// <summary>The host's time zone, unless that is UTC.</summary>
    public static readonly AttributeKey TimeZone = Text("#time-zone", Daemon);

    /// <summary>The first setting of this host that endangers the cluster's storage.</summary>
    public static readonly AttributeKey UnsafeStorage = Text("#storage-unsafe", Daemon);

    /// <summary>The peers to which the network loses packets.</summary>
    public static readonly AttributeKey PacketLoss = Text("#packet-loss", Daemon);

    /// <summary>The services whose address another machine has claimed.</summary>
    public static readonly AttributeKey AddressClaims = Text("#address-claims", Daemon);

    /// <summary>The peers whose cluster port refuses this node's new connections.</summary>
    public static readonly AttributeKey BlockedPorts = Text("#blocked-ports", Daemon);

    /// <summary>The virtual IPs that a node which runs alone without fencing leaves to its peer.</summary>
    public static readonly AttributeKey HeldByPeer = Text("#held-by-peer", Daemon);

    /// <summary>See <see cref="StoreReport"/>.</summary>
    public static readonly AttributeKey WitnessStore = Text("#witness-store", Daemon);

#pragma warning disable CS1591 // The type of each value describes it.
    public static readonly AttributeKey<ThirdPartyReport> ThirdParties =
        Add(new AttributeKey<ThirdPartyReport>("#third-parties", () => RecordJson.Default.ThirdPartyReport), Daemon);
    public static readonly AttributeKey<DoubleRun> DoubleRun =
        Add(new AttributeKey<DoubleRun>("#double-run", () => RecordJson.Default.DoubleRun), Daemon);
    public static readonly NodeReport<HolderFinding> HolderFindings =
        Add(new NodeReport<HolderFinding>("#holder-findings", () => RecordJson.Default.HolderFindings), Daemon);
    public static readonly NodeReport<ResourceReadiness> Readiness =
        Add(new NodeReport<ResourceReadiness>("#readiness", () => RecordJson.Default.Readiness), Daemon);
    public static readonly NodeReport<RemoteResult> RemoteChecks =
        Add(new NodeReport<RemoteResult>("#remote-checks", () => RecordJson.Default.RemoteResults), Daemon);
#pragma warning restore CS1591

    /// <summary>The kinds of all these attributes.</summary>
    public static IReadOnlyList<RecordKind> Kinds => s_kinds;

    private static AttributeKey Text(string name, string owner, bool ofWitness = false) =>
        Add(new AttributeKey(name), owner, ofWitness);

    // A witness may write only what describes itself. The time zone, for one, affects other nodes.
    private static T Add<T>(T key, string owner, bool ofWitness = false)
        where T : AttributeKey
    {
        s_kinds.Add(RecordKind.Attribute(owner, key.Name) with { IsWritableByWitness = ofWitness });
        return key;
    }
}
