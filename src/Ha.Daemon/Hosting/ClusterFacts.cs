using System.Net;
using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;

namespace Ha.Daemon.Hosting;

/// <summary>The built-in agents' access to the cluster: reads come from the committed state, and writes go through the
/// replicated log.</summary>
internal sealed class ClusterFacts(INodeGateway node) : IClusterFacts
{
    private static readonly TimeSpan s_deadline = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public string Self => node.View.Self;

    /// <inheritdoc/>
    public bool IsActive => node.View.IsActive;

    /// <inheritdoc/>
    public ValueList<string> Members => node.View is { Epoch: EpochState.Active active } view
        ? active.Members.Except(Witnesses.Of(view.Cib.Configuration)).ToValueList() : [];

    /// <inheritdoc/>
    public bool IsHostUp(string name) => node.View.Cib.Status.Find(name) is { IsMember: true };

    /// <inheritdoc/>
    public bool IsOff(string name) =>
        node.View.Cib.Status.Find(name) is { Expected: "down", Join: "down", IsProcessUp: not true };

    /// <inheritdoc/>
    public bool IsUnmanaged(string resource, string name) =>
        MaintenanceRules.IsUnmanaged(node.View.Cib, resource, name);

    /// <inheritdoc/>
    public bool IsConfigured(string resource, string type) =>
        node.View.Cib.Configuration.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>()
            .Any(one => one.Id == resource && one.Agent is { Class: "ha" } agent && agent.Type == type);

    /// <inheritdoc/>
    public ValueList<string> Nodes => Witnesses.OtherNodes(node.View.Cib.Configuration)
        .Where(one => one.Kind == NodeKind.Member).Select(one => one.Name).Order(StringComparer.Ordinal).ToValueList();

    /// <inheritdoc/>
    public string AddressOf(string name) =>
        node.View.Cib.Configuration.Nodes.FirstOrDefault(one => one.Name == name)
            is { Addresses: { IsEmpty: false } own } ? own[0] : name;

    /// <inheritdoc/>
    public ValueList<IPAddress> VirtualAddressesOf(string resource) =>
        AddressChecks.ColocatedWith(node.View.Cib.Configuration, resource).ToValueList();

    /// <inheritdoc/>
    public bool SharesAddresses(string resource) => ServiceSet.AllOf(node.View.Cib.Configuration)
        .Where(set => set.Followed.Contains(resource))
        .Any(set => set.Followed.Count > 1 || set.Members.Any(one => !VirtualAddresses.Of(one).Any()));

    /// <inheritdoc/>
    public bool LosesPackets(string name) => PacketLossReport.IsAtFault(node.View.Cib, name);

    /// <inheritdoc/>
    public long? MoveRequestedAt(string resource) => SwitchoverAnswer.MoveFrom(node.View.Cib, Self, resource)?.At;

    /// <inheritdoc/>
    public string? Attribute(string name, string attribute) => node.View.Cib.Status.Find(name)?.Attributes
        .SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == attribute).Value;

    /// <inheritdoc/>
    public string? PermanentAttribute(string name, string attribute) => node.View.Cib.Configuration.Nodes
        .FirstOrDefault(one => one.Name == name)?.Attributes.OrderByDescending(set => set.Score)
        .SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == attribute).Value;

    /// <inheritdoc/>
    public string? Option(string name) => node.View.Cib.Configuration.Property(name);

    /// <inheritdoc/>
    public Task<string> SetAttribute(string name, string? value, CancellationToken cancel) =>
        Change(new CibChange.SetAttribute(Self, name, value, IsPermanent: false, ""), cancel);

    /// <inheritdoc/>
    public Task<string> SetOption(string name, string seen, string value, CancellationToken cancel) =>
        Change(new CibChange.SetProperty(name, value, "", seen), cancel);

    /// <inheritdoc/>
    public Task NextChange(CancellationToken cancel) => node.NextChange(cancel);

    private async Task<string> Change(CibChange change, CancellationToken cancel) =>
        await node.Propose(change, Self, s_deadline, cancel) switch
        {
            ChangeOutcome.Ok => "",
            ChangeOutcome.Fail fail => fail.Reason,
            _ => "the CIB update timed out while waiting for the cluster's confirmation",
        };
}
