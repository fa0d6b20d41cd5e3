using System.Globalization;
using System.Net;
using Ha.Databases;
using Ha.Databases.Promotion;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Postgres.Replication;

/// <summary>The cluster state as the database machine sees it. In a standby site, the other site appears as one more
/// member that is the recorded primary, so that the usual rules copy, rewind and repoint every server.</summary>
/// <param name="stored">The state as it is committed.</param>
internal sealed class SiteFacts(InstanceFacts stored) : IClusterFacts
{
    // No node can have this name.
    private const string Upstream = "(upstream)";

    private readonly IClusterFacts _cluster = stored.Cluster;

    public InstanceFacts Stored => stored;

    /// <summary>The address of the other site; empty for none.</summary>
    public string Address { get; set; } = "";

    /// <summary>The identity and timeline that the other site is known to have.</summary>
    public (ulong SystemId, int Timeline) Known { get; set; }

    public bool IsReachable { get; set; }

    /// <summary>True while this node has the promoted role, but its server is in recovery.</summary>
    public bool IsLeader { get; set; }

    /// <summary>True if the servers replicate from the other site. A demoted site keeps its record until the other one
    /// has a primary.</summary>
    public bool IsFollowing => stored.Record is null && SiteRules.IsStandby(stored.Option(DatabaseNames.Site));

    public string Self => _cluster.Self;

    public bool IsActive => _cluster.IsActive;

    public ValueList<string> Members => IsFollowing ? _cluster.Members.Add(Upstream) : _cluster.Members;

    public ValueList<string> Nodes => _cluster.Nodes;

    public bool IsHostUp(string node) => _cluster.IsHostUp(node);

    public bool IsOff(string node) => _cluster.IsOff(node);

    public bool IsUnmanaged(string resource, string node) => _cluster.IsUnmanaged(resource, node);

    public bool IsConfigured(string resource, string type) => _cluster.IsConfigured(resource, type);

    public string AddressOf(string node) => node == Upstream ? Address : _cluster.AddressOf(node);

    public ValueList<IPAddress> VirtualAddressesOf(string resource) => _cluster.VirtualAddressesOf(resource);

    public bool SharesAddresses(string resource) => _cluster.SharesAddresses(resource);

    public bool LosesPackets(string node) => _cluster.LosesPackets(node);

    public long? MoveRequestedAt(string resource) => _cluster.MoveRequestedAt(resource);

    public string? Attribute(string node, string name) => node != Upstream ? _cluster.Attribute(node, name)
        : IsReachable && name == NameOf(DatabaseNames.Primary) ? "0/0 ready" : null;

    public string? PermanentAttribute(string node, string name) => _cluster.PermanentAttribute(node, name);

    public string? Option(string name) => !IsFollowing ? _cluster.Option(name)
        : name == NameOf(DatabaseNames.Record)
            ? new SyncRecord(long.MaxValue, Known.SystemId, Upstream, Nodes, 1, new(Math.Max(Known.Timeline - 1, 0), 0))
                .Text
        : name == NameOf(DatabaseNames.Slots) ? $"{Upstream} -" : _cluster.Option(name);

    /// <summary>Also gives the leader the score of a primary, so that it keeps the virtual IP.</summary>
    public Task<string> SetAttribute(string name, string? value, CancellationToken cancel)
    {
        if (!IsLeader || name != $"master-{stored.Resource}" || (IsFollowing && value is null or ['-', ..]))
        {
            return _cluster.SetAttribute(name, value, cancel);
        }

        var score = PromotionScoreRules.Primary.ToString(CultureInfo.InvariantCulture);
        return _cluster.Attribute(Self, name) == score
            ? Task.FromResult("") : _cluster.SetAttribute(name, score, cancel);
    }

    public Task<string> SetOption(string name, string seen, string value, CancellationToken cancel) =>
        _cluster.SetOption(name, seen, value, cancel);

    public Task NextChange(CancellationToken cancel) => _cluster.NextChange(cancel);

    private string NameOf(string word) => DatabaseNames.Of("postgresql", word, stored.Resource);
}
