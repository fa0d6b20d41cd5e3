using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Reads a resource's settings from its meta attributes. Source: Pacemaker Explained, "Resource
/// options".</summary>
internal static class ResourceSettings
{
    // Each node tries once in this time. That is rare enough for a BMC that locks an account after failed logins.
    private const long DeviceRetrySeconds = 300;

    private static readonly string[] s_agentsWithInstances = ["ocf", "ha", "stonith"];

    /// <summary>Collects a resource's meta attributes. In order of precedence they come from the XML attributes of its
    /// element (used by very old CIBs), its own attribute sets, its parent, and the resource defaults.</summary>
    public static void ReadMeta(PolicyRun run, PolicyResource resource)
    {
        var meta = resource.Meta;
        foreach (var (name, value) in resource.Source.Attributes)
        {
            meta.TryAdd(name, value);
        }

        var input = run.RuleInput with { Agent = resource.Agent };
        AddSets(run, meta, resource.Source.Meta, input);
        if (resource.Parent is { } parent)
        {
            foreach (var (name, value) in parent.Meta)
            {
                meta.TryAdd(name, value);
            }
        }

        AddSets(run, meta, run.Cib.Configuration.ResourceDefaults, input);
    }

    /// <summary>Reads the settings that all kinds of resources share.</summary>
    public static void Read(PolicyRun run, PolicyResource resource)
    {
        var meta = resource.Meta;
        resource.Priority = Scores.Parse(meta.GetValueOrDefault("priority"), 0);
        resource.IsCritical = BooleanText.Parse(
            meta.GetValueOrDefault("critical"), !run.IsLive || AgentDefaults.IsCritical(resource.Agent));
        ReadManagement(run, resource);
        resource.MultipleActive = meta.GetValueOrDefault("multiple-active")?.ToLowerInvariant() switch
        {
            "block" => MultipleActive.Block,
            "stop_only" => MultipleActive.StopOnly,
            "stop_unexpected" => MultipleActive.StopUnexpected,

            // After a failed live migration, neither copy is known to be sound.
            null when run.IsLive && resource.Source is Primitive primitive && !resource.Top().IsCollective
                && !BooleanText.IsTrue(meta.GetValueOrDefault("allow-migrate"))
                && AgentDefaults.KeepsSoundCopy(run.Cib.Configuration.WithTemplate(primitive)) =>
                MultipleActive.StopUnexpected,
            _ => MultipleActive.StopStart,
        };

        // The move of a fence device interrupts nothing.
        resource.Stickiness = meta.TryGetValue("resource-stickiness", out var stickiness) ? Scores.Parse(stickiness, 0)
            : resource.Agent is { IsFencing: true } ? 0 : run.DefaultStickiness(resource.Source.Id);
        var threshold = Scores.Parse(
            AgentDefaults.InheritsThreshold(resource.Agent) ? meta.GetValueOrDefault("migration-threshold")
                : MetaAttributes.ThresholdOf(run.Cib.Configuration, resource.Source.Id)?.Value,
            Scores.Infinity);
        resource.MigrationThreshold = threshold < 0 ? Scores.Infinity : threshold;
        resource.FailureTimeout = ValueText.Milliseconds(meta.GetValueOrDefault("failure-timeout"), 0) / 1000;
        resource.IsHealthIgnored = BooleanText.Parse(meta.GetValueOrDefault("allow-unhealthy-nodes"), false);
        resource.IsFencingDevice = resource.Agent?.IsFencing ?? false;
        run.HasFencingDevice |= resource.IsFencingDevice;
        if (IsUnmonitoredDevice(run, resource) && resource.FailureTimeout is 0 or > DeviceRetrySeconds)
        {
            resource.FailureTimeout = DeviceRetrySeconds;
        }

        ReadUniqueness(resource);
        ReadRequirement(run, resource);
        ReadConnection(run, resource);
        if (TargetRole(resource) is { } target)
        {
            resource.NextRole = target;
            resource.NextRoleReason = "target-role";
        }

        ReadUtilization(run, resource);
    }

    // A device whose start has failed on every node is tried again, so that the status clears when it answers. Once it
    // runs, the bans stay: a host often cannot reach its own BMC.
    private static bool IsUnmonitoredDevice(PolicyRun run, PolicyResource resource) =>
        run.IsLive && resource.IsFencingDevice && !run.Cib.Status.Nodes.Any(state =>
            state.HistoryOf(resource.Source.Id) is { } history && ActivityChecks.Of(history) == Activity.Started);

    /// <summary>Returns the role that target-role limits a resource to; null if it sets no limit.</summary>
    public static Role? TargetRole(PolicyResource resource)
    {
        var text = resource.Meta.GetValueOrDefault("target-role");
        if (text is null || ValueText.EqualsIgnoreCase(text, "started") || ValueText.EqualsIgnoreCase(text, "default"))
        {
            return null;
        }

        return ValueText.RoleOf(text) switch
        {
            Role.Stopped => Role.Stopped,

            // Unpromoted is a limit only for promotable clones. Promoted sets no limit.
            Role.Unpromoted when resource.Top().IsPromotable => Role.Unpromoted,
            _ => null,
        };
    }

    /// <summary>Returns true if target-role is Stopped, or is Unpromoted for a promotable clone.</summary>
    public static bool IsDisabled(PolicyResource resource) =>
        ValueText.RoleOf(resource.Meta.GetValueOrDefault("target-role")) switch
        {
            Role.Stopped => true,
            Role.Unpromoted => resource.Top().IsPromotable,
            _ => false,
        };

    /// <summary>Returns true if the agent's class supports globally unique clone instances.</summary>
    public static bool CanBeUnique(AgentName? agent) =>
        agent is not null && s_agentsWithInstances.Contains(agent.Class);

    private static void AddSets(
        PolicyRun run, Dictionary<string, string> values, ValueList<AttributeSet> sets, in RuleInput input)
    {
        if (sets.IsEmpty)
        {
            return;
        }

        foreach (var (name, pair) in AttributeSets.Unpack(sets, input, out var changesAt))
        {
            if (pair.Value is { } value)
            {
                values.TryAdd(name, value);
            }

            if (changesAt is { } at)
            {
                run.Recheck(at, "meta attribute evaluation");
            }
        }
    }

    private static void ReadManagement(PolicyRun run, PolicyResource resource)
    {
        var managed = resource.Meta.GetValueOrDefault("is-managed");
        resource.IsManaged = managed is null || ValueText.EqualsIgnoreCase(managed, "default") || BooleanText.Parse(managed, false);
        if (run.Options.IsInMaintenance || BooleanText.Parse(resource.Meta.GetValueOrDefault("maintenance"), false))
        {
            resource.IsManaged = false;
            resource.IsInMaintenance = true;
        }
    }

    private static void ReadUniqueness(PolicyResource resource) =>
        resource.IsGloballyUnique = !resource.Top().IsCollective
            || BooleanText.Parse(resource.Meta.GetValueOrDefault("globally-unique"), false);

    private static void ReadRequirement(PolicyRun run, PolicyResource resource)
    {
        var options = run.Options;
        var asked = resource.Meta.GetValueOrDefault("requires")?.ToLowerInvariant();
        switch (asked)
        {
            case "nothing":
                resource.Requires = Requirement.Nothing;
                return;
            case "quorum":
                resource.Requires = Requirement.Quorum;
                return;
            case "fencing":
                resource.Requires = Requirement.Fencing;
                return;
            case "unfencing" when resource.IsFencingDevice || !options.IsFencingEnabled:
                resource.Requires = Requirement.Quorum;
                return;
            case "unfencing":
                resource.Requires = Requirement.Fencing;
                resource.NeedsUnfencing = true;
                return;
        }

        if (resource.IsFencingDevice || GuestConnections.IsConnection(resource.Source))
        {
            resource.Requires = Requirement.Quorum;
        }
        else if (run.HasUnfencing && options.IsFencingEnabled)
        {
            resource.Requires = Requirement.Fencing;
            resource.NeedsUnfencing = true;
        }
        else if (options.IsFencingEnabled)
        {
            resource.Requires = Requirement.Fencing;
        }
        else
        {
            resource.Requires = options.NoQuorum == QuorumPolicy.Ignore ? Requirement.Nothing : Requirement.Quorum;
        }
    }

    private static void ReadConnection(PolicyRun run, PolicyResource resource)
    {
        var migrate = resource.Meta.GetValueOrDefault("allow-migrate");
        resource.IsAllowedToMigrate = BooleanText.Parse(migrate, false);
        if (!GuestConnections.IsConnection(resource.Source))
        {
            return;
        }

        // A remote connection may migrate by default. A guest's connection moves only with its container.
        if (migrate is null && !resource.Meta.ContainsKey("container"))
        {
            resource.IsAllowedToMigrate = true;
        }

        var reconnect = Parameters.Of(run, resource, null).GetValueOrDefault("reconnect_interval");
        resource.RemoteReconnectMs = (int)Math.Min(ValueText.Milliseconds(reconnect, 0), int.MaxValue);
        if (resource.RemoteReconnectMs > 0)
        {
            // A connection's failure must expire when the next connection attempt is due, so reconnect_interval
            // replaces failure-timeout.
            resource.FailureTimeout = resource.RemoteReconnectMs / 1000;
        }
    }

    private static void ReadUtilization(PolicyRun run, PolicyResource resource)
    {
        // What the agent has measured takes precedence over the configuration.
        var measured = resource.Source.Meta.IsEmpty ? [] : resource.Source.Meta.SelectMany(set => set.Values)
            .Where(pair => pair.Name.StartsWith(CibChange.CapacityPrefix, StringComparison.Ordinal)).ToArray();
        if (resource.Source.Utilization.IsEmpty && measured.Length == 0)
        {
            return;
        }

        var input = run.RuleInput with { Agent = resource.Agent };
        resource.Utilization = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var (name, pair) in AttributeSets.Unpack(resource.Source.Utilization, input, out _))
        {
            resource.Utilization[name] = ValueText.Number(pair.Value, 0);
        }

        foreach (var pair in measured)
        {
            resource.Utilization[pair.Name[CibChange.CapacityPrefix.Length..]] = ValueText.Number(pair.Value, 0);
        }
    }
}
