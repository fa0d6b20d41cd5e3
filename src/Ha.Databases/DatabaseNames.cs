using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases;

/// <summary>The names of the node attributes and cluster options that the database agents share with the commands and
/// the status. They are a stored format.</summary>
public static class DatabaseNames
{
    /// <summary>Cluster option: the <see cref="SyncRecord"/>.</summary>
    public const string Record = "record";

    /// <summary>Cluster option: the <see cref="AcceptedLoss"/>.</summary>
    public const string AcceptLoss = "accept-loss";

    /// <summary>Cluster option: the <see cref="FinalPosition"/> of a primary that was stopped.</summary>
    public const string Stopped = "stopped";

    /// <summary>Cluster option: the <see cref="UncheckedNodes"/>.</summary>
    public const string Unchecked = "unchecked";

    /// <summary>Cluster option: the <see cref="DataReport.OwnLog"/> of the data that was last adopted.</summary>
    public const string Origin = "origin";

    /// <summary>Cluster option: the <see cref="ClusterView.LossyEra"/>.</summary>
    public const string LossyEra = "lossy";

    /// <summary>Cluster option: the latest era after which a MariaDB primary had changes that are in no
    /// binlog.</summary>
    public const string UnloggedEra = "unlogged";

    /// <summary>Cluster option: the serial of a record that an absent node may have replaced in its own log; see
    /// <see cref="ClusterView.MayBeOutdated"/>.</summary>
    public const string Outdated = "outdated";

    /// <summary>Cluster option: the IDs of the branches that promotions have begun, separated by spaces; see
    /// <see cref="BranchRules"/>.</summary>
    public const string Branches = "branches";

    /// <summary>Cluster option: the databases that a MariaDB or MySQL primary has.</summary>
    public const string Databases = "databases";

    /// <summary>Cluster option: the primary's name and its <see cref="SettingDigests"/>.</summary>
    public const string Settings = "settings";

    /// <summary>Cluster option: the name of a PostgreSQL primary, and the slots of its consumers.</summary>
    public const string Slots = "slots";

    /// <summary>Cluster option: the absent members for which a PostgreSQL primary retains WAL.</summary>
    public const string Absent = "absent";

    /// <summary>Cluster option: the name of a MariaDB or MySQL primary, and the digests of its tables.</summary>
    public const string Tables = "tables";

    /// <summary>Cluster option: the <see cref="PendingParameter"/>s of all nodes.</summary>
    public const string Parameters = "parameters";

    /// <summary>Cluster option: the name of a Redis primary, and its promotion while a replica is connected.</summary>
    public const string Connected = "connected";

    /// <summary>The value of <see cref="Connected"/> while the primary may have writes that no replica has.</summary>
    public const string NotConnected = "-";

    /// <summary>Node attribute: the server's <see cref="ChangeResult"/>.</summary>
    public const string Change = "change";

    /// <summary>Cluster option: the role of this site; see <see cref="SiteRules"/>.</summary>
    public const string Site = "site";

    /// <summary>Cluster option: the node that has the promoted role in a standby site.</summary>
    public const string Leader = "leader";

    /// <summary>Node attribute: the <see cref="UpstreamState"/>.</summary>
    public const string Upstream = "upstream";

    /// <summary>Node attribute: the <see cref="DatabaseDecision.WhyUnready"/>.</summary>
    public const string Unready = "unready";

    /// <summary>Node attribute: how far a long promotion or copy has got.</summary>
    public const string Progress = "progress";

    /// <summary>Node attribute: set while the node's server is the primary.</summary>
    public const string Primary = "primary";

    /// <summary>Node attribute: a replica's lag in seconds, set only while it replicates.</summary>
    public const string Lag = "lag";

    /// <summary>Node attribute: a PostgreSQL standby's lag in bytes, rounded up to a power of two. It is 0 while the
    /// lag is below a second.</summary>
    public const string LagBytes = "behind";

    /// <summary>Node attribute of the primary: the replicas that reject its replication connections, separated by
    /// spaces.</summary>
    public const string RejectedBy = "rejected-by";

    /// <summary>Node attribute: why the server needs a restart.</summary>
    public const string RestartPending = "restart";

    /// <summary>Node attribute: set while all warnings of the server can end only with its restart.</summary>
    public const string RestartHelps = "fixable";

    /// <summary>Node attribute: the directories with replaced data, separated by a comma and a space.</summary>
    public const string Kept = "kept";

    /// <summary>Node attribute: an administrator's request. The agent removes it when it is done.</summary>
    public const string Request = "request";

    /// <summary>The request to replace a replica's data with a copy of the primary.</summary>
    public const string RecloneRequest = "reclone";

    /// <summary>The request to restart a replica's server.</summary>
    public const string RestartRequest = "restart";

    /// <summary>The request to delete the data that earlier re-clones replaced. It is also the name of the node
    /// attribute that carries it, so that it cannot replace another request.</summary>
    public const string PurgeRequest = "purge";

    /// <summary>Permanent node attribute: never promote this node.</summary>
    public const string NoPromote = "db-no-promote";

    /// <summary>Permanent node attribute: never make this node a synchronous standby.</summary>
    public const string NoSync = "db-no-sync";

    /// <summary>Permanent node attribute: send no reads to this node while it is a replica.</summary>
    public const string NoReads = "db-no-reads";

    /// <summary>Permanent node attribute: the standby that this node's PostgreSQL standby streams from.</summary>
    public const string ReplicateFrom = "db-replicate-from";

    /// <summary>Permanent node attribute: copy PostgreSQL from this node's standby, if it replicates.</summary>
    public const string CloneFrom = "db-clone-from";

    /// <summary>Permanent node attribute: a number. PostgreSQL's commits wait for the standbys with the highest
    /// ones.</summary>
    public const string SyncPriority = "db-sync-priority";

    /// <summary>The agents that use these names.</summary>
    public static IReadOnlyList<string> AgentTypes => UnfencedPair.DatabaseTypes;

    /// <summary>Returns the full name of an attribute or option, such as <c>redis-lag-cache</c>. An option that
    /// release 1.0 lacks has the prefix by which that release knows it as internal.</summary>
    public static string Of(string agentType, string word, string resource) =>
        $"{(word is Absent or Tables or Parameters or Connected or Branches or UnloggedEra ? JsonRecords.Prefix : "")}{agentType}-{word}-{resource}";

    /// <summary>True for an option that only mirrors a server's state, so that its changes are no events.</summary>
    public static bool IsObservation(string option) =>
        option.Split('-', 3) is [var type, Settings or Slots or Leader, _] && AgentTypes.Contains(type);

    /// <summary>Returns the name of the node attribute that is 1 while clients may read from a replica.</summary>
    public static string Readable(string resource) => $"readable-{resource}";
}
