using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Creates the run's resources from the configuration, with their members, instances, replicas and
/// connections. Used only while the CIB is unpacked.</summary>
internal sealed class ResourceReading
{
    private readonly PolicyRun _run;
    private readonly Dictionary<string, Template> _templates = new(StringComparer.Ordinal);
    private readonly HashSet<PolicyNode> _implicitNodes;

    public ResourceReading(PolicyRun run, int nodesBeforeBundles)
    {
        _run = run;
        NodeCount = nodesBeforeBundles;
        foreach (var template in run.Cib.Configuration.Templates)
        {
            _templates.TryAdd(template.Id, template);
        }

        _implicitNodes = [.. NodeReading.ImplicitNodesOf(run)];
    }

    /// <summary>The number of nodes known so far, which is the default for clone-max. Reading a bundle adds its guest
    /// nodes.</summary>
    public int NodeCount { get; set; }

    /// <summary>Reads all resources, then the guest connections, and sorts them by priority.</summary>
    public void ReadAll(List<GuestConnection> guests)
    {
        foreach (var resource in _run.Cib.Configuration.Resources)
        {
            if (Read(resource, null, null) is { } read)
            {
                _run.Resources.Add(read);
            }
        }

        foreach (var guest in guests)
        {
            if (Read(guest.Connection, null, null) is { } read)
            {
                _run.Resources.Add(read);
            }
        }

        foreach (var resource in _run.Resources)
        {
            foreach (var each in PolicyRun.AllOf(resource))
            {
                Link(each);
            }
        }

        var sorted = _run.Resources.OrderByDescending(resource => resource.Priority).ToList();
        _run.Resources.Clear();
        _run.Resources.AddRange(sorted);
    }

    /// <summary>Reads one resource and its descendants.</summary>
    /// <param name="source">The configured resource.</param>
    /// <param name="parent">The parent resource, or null.</param>
    /// <param name="number">The instance number; null outside of clones.</param>
    /// <returns>Null if the resource is invalid and is skipped.</returns>
    public PolicyResource? Read(Resource source, PolicyResource? parent, int? number)
    {
        var whole = source is Primitive primitive ? TemplateCompletion.Complete(primitive, _templates) : source;
        if (whole is Primitive { Agent: null })
        {
            _run.Warnings.Add($"{source.Id} is ignored because it has no agent");
            return null;
        }

        var id = number is { } instance ? string.Create(
            System.Globalization.CultureInfo.InvariantCulture, $"{source.Id}:{instance}") : source.Id;
        var resource = new PolicyResource
        {
            Id = id,
            HistoryId = source.Id,
            Kind = whole switch
            {
                Primitive => ResourceKind.Primitive,
                Group => ResourceKind.Group,
                Clone => ResourceKind.Clone,
                _ => ResourceKind.Bundle,
            },
            Source = whole,
            Parent = parent,
            Role = Role.Stopped,
            KnownOn = new NodeSet(_run.Nodes.Count),
            Allowed = NewTable(),
            Clone = whole is Clone ? new CloneSettings() : null,
        };
        ResourceSettings.ReadMeta(_run, resource);
        if (!_run.Options.IsSymmetric && whole is Primitive made && GuestConnections.IsConnection(made)
            && resource.Meta.ContainsKey("container"))
        {
            // In an opt-in cluster, allow a guest's connection on every node: it has no location constraints and
            // follows its container.
            foreach (var node in _run.Nodes)
            {
                resource.Allowed.Set(node.Index, 0);
            }
        }

        if (whole is Clone clone)
        {
            CloneReading.ReadSettings(_run, resource, clone, NodeCount);
        }

        ResourceSettings.Read(_run, resource);
        resource.HistoryId = resource.IsGloballyUnique && number is not null ? id : source.Id;
        _run.Register(resource);
        var isValid = whole switch
        {
            Group group => ReadMembers(resource, group, number),
            Clone => ReadInstances(resource),
            Bundle bundle => BundleReading.Read(_run, this, resource, bundle),
            _ => true,
        };
        if (resource.Bundle is not null)
        {
            resource.Allowed = NewTable();
        }

        if (!isValid)
        {
            Unregister(resource);
        }

        return isValid ? resource : null;
    }

    /// <summary>Adds an instance to a clone. An instance beyond clone-max is marked as removed.</summary>
    public PolicyResource? AddInstance(PolicyResource clone)
    {
        var settings = clone.Clone!;
        var isRemoved = settings.Total >= settings.Max;
        if (Read(((Clone)clone.Source).Child, clone, settings.Total) is not { } instance)
        {
            return null;
        }

        settings.Total++;
        clone.Children.Add(instance);
        if (isRemoved)
        {
            foreach (var each in PolicyRun.AllOf(instance))
            {
                each.IsRemoved = true;
            }
        }

        return instance;
    }

    /// <summary>Adds a resource that exists only in the operation history. It is stopped if stop-removed-resources is
    /// set, and is otherwise unmanaged.</summary>
    public PolicyResource? AddRemoved(ResourceHistory history, string id)
    {
        var former = _run.IsLive ? DefinitionOf(InstanceId.ResourceOf(id)) : FormerOf(id);
        var source = new Primitive
        {
            Id = id,
            Agent = history.Agent,
            Origin = history.Origin,
            Parameters = former?.Parameters ?? [],
            Operations = former?.Operations ?? [],
        };
        if (Read(source, null, null) is not { } resource)
        {
            return null;
        }

        resource.HistoryId = history.ResourceId;
        resource.IsRemoved = true;
        resource.IsRemovedLaunched = history.Container is not null;
        var isPausedUnderNewName = _run.IsLive && ServiceIdentity.NewNameOf(_run.Cib, source.Id) is { } renamed
            && MaintenanceRules.IsUnmanaged(_run.Cib, renamed, "");
        if (_run.Options.IsStoppingRemoved && !isPausedUnderNewName)
        {
            Bans.Add(_run, resource, null, Cause.Removed, "it was removed from the configuration", history.Origin);
        }
        else
        {
            resource.IsManaged = false;
        }

        _run.Resources.Add(resource);
        if (GuestConnections.IsConnection(source) && _run.FindNode(source.Id) is { IsRemoteKind: true } node)
        {
            // A node whose connection was removed from the configuration is treated as shutting down.
            resource.RemoteNode = node;
            node.RemoteResource = resource;
            node.IsShuttingDown = true;
            _run.HasRemoteNodes = true;

            // Removed resources that are found later in the history may be active on this node, so include it in their
            // score tables.
            _implicitNodes.Remove(node);
        }

        return resource;
    }

    // A resource is still configured if only the numbering of its instances has changed.
    private Primitive? DefinitionOf(string id) =>
        new[] { _run.Find(id), _run.Find(id + ":0") }.FirstOrDefault(one => one is { IsRemoved: false })?.Primitive
        ?? FormerOf(id);

    // Returns the resource's last known configuration; null if there is none.
    private Primitive? FormerOf(string id)
    {
        Primitive? last = null;
        foreach (var former in _run.Cib.Status.Former)
        {
            last = former.Id == id ? former : last;
        }

        return last;
    }

    /// <summary>Returns the initial score table. A symmetric cluster allows every node except those of bundles and
    /// removed connections; in an opt-in cluster the table is empty.</summary>
    public NodeTable NewTable()
    {
        var table = new NodeTable(_run.Nodes.Count);
        if (_run.Options.IsSymmetric)
        {
            foreach (var node in _run.Nodes)
            {
                if (!_implicitNodes.Contains(node))
                {
                    table.Set(node.Index, node.InitialScore);
                }
            }
        }

        return table;
    }

    /// <summary>Reserves a node for a bundle, banning the resources that were already allowed on it.</summary>
    public void ReserveForBundle(PolicyNode node)
    {
        _implicitNodes.Add(node);
        foreach (var resource in _run.Resources)
        {
            foreach (var each in PolicyRun.AllOf(resource))
            {
                if (each.Allowed.Has(node.Index))
                {
                    each.Allowed.Set(node.Index, Scores.MinusInfinity);
                    each.Allowed.SetDiscovery(node.Index, DiscoveryMode.Never);
                }
            }
        }
    }

    private bool ReadMembers(PolicyResource group, Group source, int? number)
    {
        foreach (var member in source.Members)
        {
            if (Read(member, group, number) is { } read)
            {
                group.Children.Add(read);
            }
        }

        return group.Children.Count > 0;
    }

    // With clone-max=0, one instance is still created and marked as removed, so that history can be matched to the
    // clone.
    private bool ReadInstances(PolicyResource clone)
    {
        var settings = clone.Clone!;
        var child = ((Clone)clone.Source).Child;
        var agents = (child is Group group ? group.Members.Select(member => member) : [(Primitive)child])
            .Select(member => TemplateCompletion.Complete(member, _templates).Agent);
        foreach (var agent in agents)
        {
            if (settings.IsPromotable && child is Primitive && agent is not { Class: "ocf" or "ha" })
            {
                _run.Warnings.Add($"{clone.Id} cannot be promotable: its agent {agent} does not support promotion");
                return false;
            }

            if (settings.IsGloballyUnique && !ResourceSettings.CanBeUnique(agent))
            {
                settings.IsGloballyUnique = false;
                clone.IsGloballyUnique = false;
                clone.Meta["globally-unique"] = "false";
                settings.NodeMax = 1;
                settings.Max = Math.Min(settings.Max, Math.Max(1, NodeCount));
            }
        }

        var count = Math.Max(1, settings.Max);
        while (settings.Total < count)
        {
            if (AddInstance(clone) is null)
            {
                return false;
            }
        }

        return true;
    }

    private void Link(PolicyResource resource)
    {
        if (!resource.IsPrimitive)
        {
            return;
        }

        if (resource.Launcher is null && resource.Meta.TryGetValue("container", out var id)
            && _run.Find(id) is { } launcher && !RunsInside(launcher, resource))
        {
            resource.Launcher = launcher;
        }

        if (resource.Launcher is { } container && !container.Launched.Contains(resource))
        {
            container.Launched.Add(resource);
        }

        LinkNode(_run, resource);
    }

    private void Unregister(PolicyResource resource)
    {
        foreach (var each in PolicyRun.AllOf(resource))
        {
            _run.Unregister(each);
        }

        if (resource.Bundle?.Child is { } inner)
        {
            Unregister(inner);
        }
    }

    // True if inner is outer or runs, directly or indirectly, inside it. This detects cycles of containers.
    private static bool RunsInside(PolicyResource inner, PolicyResource outer)
    {
        for (var each = inner; each is not null; each = each.Launcher)
        {
            if (each == outer)
            {
                return true;
            }
        }

        return false;
    }

    // Links a connection resource and its remote or guest node to each other.
    private static void LinkNode(PolicyRun run, PolicyResource resource)
    {
        if (!GuestConnections.IsConnection(resource.Source)
            || run.FindNode(resource.Id) is not { IsRemoteKind: true } node)
        {
            return;
        }

        resource.RemoteNode = node;
        node.RemoteResource = resource;
        run.HasRemoteNodes = true;
        if (resource.Launcher is null)
        {
            NodeReading.PrepareFencing(run, node);
        }
        else
        {
            node.Attributes["#kind"] = "container";
        }
    }
}
