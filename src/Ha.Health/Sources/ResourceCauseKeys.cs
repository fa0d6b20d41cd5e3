using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Health.Sources;

/// <summary>Finds the conditions that may explain why a resource does not run as configured.</summary>
internal sealed class ResourceCauseKeys(HealthInput input)
{
    private readonly List<string> _absent =
        [.. input.Plan.Nodes.Where(node => !node.IsOnline || node.IsUnclean).Select(node => node.Name)];

    private readonly ILookup<string, string> _primitives = input.Cib.Configuration.Resources.SelectMany(ResourceTree.Of)
        .SelectMany(ResourceTree.PrimitivesOutsideBundles, (parent, one) => (Parent: parent.Id, one.Id))
        .ToLookup(pair => pair.Parent, pair => pair.Id, StringComparer.Ordinal);

    private readonly ILookup<string?, string?> _needs = input.Cib.Configuration.Constraints
        .Select(constraint => constraint switch
        {
            ColocationConstraint colocation => (Dependent: colocation.Resource, Needed: colocation.WithResource),
            OrderConstraint order => (Dependent: order.Then, Needed: order.First),
            _ => default,
        })
        .ToLookup(pair => pair.Dependent, pair => pair.Needed, StringComparer.Ordinal);

    /// <summary>Returns the keys, the most direct cause first.</summary>
    public IEnumerable<string> Of(ResourcePlan resource)
    {
        if (!input.View.IsActive)
        {
            return [QuorumConditions.NoQuorum.KeyOf()];
        }

        return NodesOf(resource).SelectMany(NodeConditions.KeysOf)
            .Concat(PartnersOf(resource).SelectMany(ResourceConditions.KeysOf))
            .Concat(new[] { resource.Id, resource.Collective }.Select(id => ResourceConditions.Restarting.KeyOf(id)));
    }

    private IEnumerable<string> NodesOf(ResourcePlan resource)
    {
        // A resource can move away to make room for those of a lost node.
        if (resource.Code is Cause.Better or Cause.TieBroken)
        {
            return _absent;
        }

        var lostWith = resource.ActiveOn.Intersect(_absent);
        if (resource.Code is not (Cause.WaitsForFencing or Cause.NodeUnclean or Cause.NodeOffline or Cause.NodePending
            or Cause.NodeDrained or Cause.MaintenanceNode or Cause.NodeUnfenceable or Cause.NodeNotUnfenced
            or Cause.NodeAboutToReset or Cause.NoFencingDevice or Cause.ShutdownLock))
        {
            return lostWith;
        }

        var named = resource.Reasons.Where(reason => reason.Code == resource.Code).Select(reason => reason.Node);
        var alike = input.Plan.Nodes.Where(node => node.Code == resource.Code).Select(node => node.Name);
        return lostWith.Append(resource.Subject).OfType<string>().Union(named).Union(alike);
    }

    // The earlier members of its group, and the resources that a constraint makes it depend on.
    private IEnumerable<string> PartnersOf(ResourcePlan resource)
    {
        if (resource.Code is not (Cause.GroupPredecessor or Cause.ColocationWith or Cause.WaitsFor
            or Cause.PartnerCannotStart))
        {
            return [];
        }

        var needed = _needs[resource.Id].Concat(_needs[resource.Collective]).OfType<string>();
        return _primitives[resource.Collective].TakeWhile(id => id != resource.Id)
            .Concat(needed.SelectMany(id => _primitives[id]));
    }
}
