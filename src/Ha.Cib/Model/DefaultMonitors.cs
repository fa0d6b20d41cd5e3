namespace Ha.InformationBase.Model;

/// <summary>Adds a recurring monitor for each role of a resource that has none. Otherwise the resource could fail
/// while the cluster reports it as running.</summary>
/// <remarks><c>ha apply</c> stores default monitors with the intervals that the agents suggest. The scheduler adds them
/// to every other configuration, with <see cref="Interval"/>. A monitor with <c>enabled = false</c> turns them off.
/// Fence devices get one too, because no node can fail over while its device is dead.</remarks>
public static class DefaultMonitors
{
    /// <summary>The interval if the agent's suggestion is unknown. pcs uses the same.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(60);

    internal const string IdSuffix = "-added-by-default";
    private const string Promoted = "Promoted";

    /// <summary>True if the operation was added by default, and so is not part of the user's file.</summary>
    public static bool IsDefault(OperationDefinition operation) =>
        operation.Id.EndsWith(IdSuffix, StringComparison.Ordinal);

    /// <summary>Returns the configuration with default monitors; the same instance if it needs none.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="metadataOf">Returns an agent's metadata, or null if it is unknown. If it is given,
    /// <see cref="DefaultTimeouts"/> are added too.</param>
    public static Configuration AddTo(Configuration configuration, Func<AgentName, AgentMetadata?>? metadataOf = null)
    {
        var isChanged = false;
        var resources = configuration.Resources.Select(resource => Visit(resource, false)).ToValueList();
        return isChanged ? configuration with { Resources = resources } : configuration;

        Resource Visit(Resource resource, bool isPromotable)
        {
            switch (resource)
            {
                case Group group:
                    return group with
                    {
                        Members = group.Members.Select(one => (Primitive)Visit(one, isPromotable)).ToValueList(),
                    };
                case Clone clone:
                    return clone with { Child = Visit(clone.Child, clone.IsPromotable) };
                case Primitive primitive:
                    var timed = metadataOf is null ? primitive
                        : primitive with { Operations = WithTimeouts(configuration, primitive, metadataOf) };
                    var operations = OperationsOf(configuration, timed, isPromotable, metadataOf);
                    isChanged |= operations != primitive.Operations;
                    return operations == primitive.Operations ? primitive : primitive with { Operations = operations };
                default:
                    return resource;
            }
        }
    }

    private static bool IsDefaultMonitor(OperationDefinition operation) =>
        operation.Name == OperationName.Monitor && IsDefault(operation);

    private static ValueList<OperationDefinition> WithTimeouts(
        Configuration configuration, Primitive primitive, Func<AgentName, AgentMetadata?> metadataOf) =>
        configuration.WithTemplate(primitive) is { Agent: { IsFencing: false } agent } whole
            ? primitive.Operations.AddRange(DefaultTimeouts.Of(configuration, whole, metadataOf(agent)))
            : primitive.Operations;

    private static ValueList<OperationDefinition> OperationsOf(
        Configuration configuration, Primitive primitive, bool isPromotable,
        Func<AgentName, AgentMetadata?>? metadataOf)
    {
        var own = primitive.Operations.Any(IsDefaultMonitor)
            ? primitive.Operations.Where(one => !IsDefaultMonitor(one)).ToValueList() : primitive.Operations;
        var template = configuration.TemplateOf(primitive);
        var written = template?.Complete(primitive with { Operations = own }).Operations ?? own;
        if ((primitive.Agent ?? template?.Agent) is not { } agent
            || written.Any(one => one.Name == OperationName.Monitor
                && BooleanText.IsFalse(one.Attributes.GetValueOrDefault("enabled"))))
        {
            return own;
        }

        foreach (var role in isPromotable ? ["", Promoted] : (string[])[""])
        {
            var monitors = written.Where(one => one.Name == OperationName.Monitor).ToList();
            if (monitors.Exists(one => one.Interval > TimeSpan.Zero && RoleOf(one) == role))
            {
                continue;
            }

            var added = primitive.Operations.FirstOrDefault(one => IsDefaultMonitor(one) && RoleOf(one) == role)
                ?? (agent.IsFencing
                    ? ForDevice(Create(configuration, primitive, role, monitors, metadata: null), written)
                    : Create(configuration, primitive, role, monitors, metadataOf?.Invoke(agent)));

            // The interval identifies a monitor, so it must be unique within the resource.
            while (monitors.Exists(one => one.Interval == added.Interval))
            {
                added = added with { Interval = added.Interval + TimeSpan.FromSeconds(1) };
            }

            (own, written) = (own.Add(added), written.Add(added));
        }

        return own;
    }

    private static OperationDefinition Create(
        Configuration configuration, Primitive primitive, string role, List<OperationDefinition> monitors,
        AgentMetadata? metadata)
    {
        var suggested = (metadata?.Actions ?? [])
            .Where(action => action is { Name: OperationName.Monitor, Interval.Ticks: > 0 })
            .OrderBy(action => RoleOf(action.Role) != role).FirstOrDefault();

        // Settings such as timeout and on-fail carry over from a monitor that was written without an interval.
        var attributes = (monitors.Find(one => one.Interval == TimeSpan.Zero)?.Attributes ?? ValueMap<string>.Empty)
            .Remove("role");

        // A suggested timeout is used only to allow more time, because a timeout restarts the resource.
        if (suggested?.Timeout is { } timeout && timeout > DefaultTimeouts.General && !attributes.ContainsKey("timeout")
            && configuration.OperationDefaults.FindFirst("timeout") is null)
        {
            attributes = attributes.SetItem("timeout", $"{(long)timeout.TotalSeconds}s");
        }

        return new OperationDefinition
        {
            Id = $"{primitive.Id}-{(role.Length == 0 ? "monitor" : "promoted")}{IdSuffix}",
            Name = OperationName.Monitor,
            Interval = suggested?.Interval ?? Interval,
            Attributes = role.Length == 0 ? attributes : attributes.SetItem("role", role),
            Origin = primitive.Origin,
        };
    }

    // A device's start makes the same call as its monitor, so a slow device needs the same timeout for both. An on-fail
    // in op-defaults is meant for services, and must not fence a node because a BMC does not answer.
    private static OperationDefinition ForDevice(OperationDefinition monitor, ValueList<OperationDefinition> written)
    {
        var attributes = monitor.Attributes;
        var start = written.FirstOrDefault(one => one.Name == OperationName.Start);
        if (!attributes.ContainsKey("timeout") && start?.Attributes.GetValueOrDefault("timeout") is { } timeout)
        {
            attributes = attributes.SetItem("timeout", timeout);
        }

        return monitor with
        {
            Attributes = attributes.ContainsKey("on-fail") ? attributes : attributes.SetItem("on-fail", "restart"),
        };
    }

    private static string RoleOf(OperationDefinition operation) =>
        RoleOf(operation.Attributes.GetValueOrDefault("role"));

    private static string RoleOf(string? role) => role?.ToLowerInvariant() switch
    {
        "promoted" or "master" => Promoted,
        "stopped" => "Stopped",
        _ => "",
    };
}
