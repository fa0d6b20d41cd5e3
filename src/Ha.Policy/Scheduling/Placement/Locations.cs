using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Scheduling.Placement;

/// <summary>Applies location scores to the score tables of a resource and its children.</summary>
internal static class Locations
{
    /// <summary>Adds an implicit location constraint for one node. It takes effect when the configured constraints are
    /// applied.</summary>
    public static void Add(
        PolicyRun run, PolicyResource resource, PolicyNode node, int score, string id, string code, string text,
        Origin origin = default)
    {
        var location = new PolicyLocation { Id = id, Resource = resource, Code = code };
        location.Nodes.Add((node, score));
        run.Locations.Add(location);
        resource.Locations.Add(location);
        run.Explain(resource, node, code, score, text, origin);
    }

    /// <summary>Adds a score to a resource and all its children immediately.</summary>
    public static void ApplyNow(
        PolicyRun run, PolicyResource resource, PolicyNode node, int score, string code, string text,
        Origin origin = default)
    {
        run.Explain(resource, node, code, score, text, origin);
        AddTo(resource, node, score);
    }

    /// <summary>Bans a resource from all nodes immediately and records the reason.</summary>
    public static void BanEverywhere(
        PolicyRun run, PolicyResource resource, string code, string text, Origin origin = default)
    {
        run.Explain(resource, null, code, Scores.MinusInfinity, text, origin);
        BanEverywhere(run, resource);
    }

    /// <summary>Bans a resource from all nodes without recording a reason, for callers that report it
    /// themselves.</summary>
    public static void BanEverywhere(PolicyRun run, PolicyResource resource)
    {
        foreach (var node in run.Nodes)
        {
            AddTo(resource, node, Scores.MinusInfinity);
        }
    }

    private static void AddTo(PolicyResource resource, PolicyNode node, int score)
    {
        foreach (var child in resource.Children)
        {
            AddTo(child, node, score);
        }

        var table = resource.Allowed;
        if (table.Has(node.Index))
        {
            table.Add(node.Index, score);
        }
        else
        {
            table.Set(node.Index, score);
        }
    }

    /// <summary>Applies a location constraint to a resource and its children.</summary>
    public static void Apply(PolicyLocation location, PolicyResource resource)
    {
        switch (resource.Kind)
        {
            case ResourceKind.Primitive:
                ApplyOwn(location, resource, withScores: true);
                break;
            case ResourceKind.Group:
                ApplyToGroup(location, resource);
                break;
            case ResourceKind.Clone:
                ApplyOwn(location, resource, withScores: true);
                foreach (var instance in resource.Children)
                {
                    Apply(location, instance);
                }

                break;
            case ResourceKind.Bundle:
                ApplyToBundle(location, resource);
                break;
        }
    }

    // Only the first member gets the scores, because the others follow it by colocation. The others get the nodes with
    // a score of 0.
    private static void ApplyToGroup(PolicyLocation location, PolicyResource group)
    {
        var isColocated = BooleanText.Parse(group.Meta.GetValueOrDefault("collocated"), true);
        ApplyOwn(location, group, withScores: true);
        for (var index = 0; index < group.Children.Count; index++)
        {
            ApplyOwn(location, group.Children[index], withScores: index == 0 || !isColocated);
        }
    }

    private static void ApplyToBundle(PolicyLocation location, PolicyResource resource)
    {
        ApplyOwn(location, resource, withScores: true);
        var bundle = resource.Bundle!;
        foreach (var replica in bundle.Replicas)
        {
            if (replica.Container is { } container)
            {
                Apply(location, container);
            }

            if (replica.Ip is { } ip)
            {
                Apply(location, ip);
            }
        }

        // A constraint for a specific role applies to the bundled resource.
        if (bundle.Child is { } child && location.Role is Role.Promoted or Role.Unpromoted)
        {
            Apply(location, child);
            child.Locations.Add(location);
        }
    }

    private static void ApplyOwn(PolicyLocation location, PolicyResource resource, bool withScores)
    {
        if (location.Role != Role.Unknown && location.Role != resource.NextRole)
        {
            return;
        }

        var table = resource.Allowed;
        foreach (var (node, score) in location.Nodes)
        {
            var given = withScores ? score : 0;
            if (table.Has(node.Index))
            {
                table.Add(node.Index, given);
            }
            else
            {
                table.Set(node.Index, given);
            }

            if (location.Discovery > table.Discovery(node.Index))
            {
                table.SetDiscovery(node.Index, location.Discovery);
            }

            if (location.Discovery == DiscoveryMode.Exclusive)
            {
                resource.HasExclusiveDiscovery = true;
            }
        }
    }
}
