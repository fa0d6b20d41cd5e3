namespace Ha.InformationBase.Model;

/// <summary>Gives the operations that the configuration does not mention the timeouts that their agents suggest, as pcs
/// does. With the general default of 20 s, an ordinary slow stop would get a healthy node fenced.</summary>
/// <remarks>A suggestion is used only to allow more time, and never if <c>op-defaults</c> has a timeout.</remarks>
public static class DefaultTimeouts
{
    /// <summary>The timeout of an operation for which nothing else applies.</summary>
    public static readonly TimeSpan General = TimeSpan.FromSeconds(20);

    // Longer than the 90 s after which systemd, by default, gives up on a start or kills a service that does not stop.
    // The agent extends this for a unit with longer timeouts.
    private static readonly TimeSpan s_unit = TimeSpan.FromSeconds(100);

    // Leaves time to repeat a request that a provider has refused while its previous action was still running.
    private static readonly TimeSpan s_providerStart = TimeSpan.FromSeconds(60);

    private static readonly string[] s_actions =
    [
        OperationName.Start, OperationName.Stop, OperationName.Promote, OperationName.Demote, OperationName.MigrateTo,
        OperationName.MigrateFrom,
    ];

    /// <summary>Returns the timeout that the administrator has set for an action of a resource, on the operation, in
    /// its template or in <c>op-defaults</c>. Returns null if there is none.</summary>
    public static NameValue? Configured(Configuration configuration, string resourceId, string action)
    {
        var id = InstanceId.ResourceOf(resourceId);
        var primitive = ResourceIndex.PathTo(configuration, id) is [Primitive found, ..] ? found : null;
        var written = (primitive is null ? [] : configuration.WithTemplate(primitive).Operations)
            .FirstOrDefault(one => one.Name == action && !DefaultMonitors.IsDefault(one));
        if (written?.Attributes.GetValueOrDefault("timeout") is { } timeout)
        {
            return new NameValue("timeout", timeout) { Origin = written.Origin };
        }

        return written?.Meta.FindFirst("timeout") ?? configuration.OperationDefaults.FindFirst("timeout");
    }

    /// <summary>Returns the operations to add to a primitive.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="primitive">The primitive, with the agent and the operations of its template.</param>
    /// <param name="metadata">The agent's metadata, or null if it is unknown.</param>
    internal static IEnumerable<OperationDefinition> Of(
        Configuration configuration, Primitive primitive, AgentMetadata? metadata) =>
        from action in s_actions
        where configuration.OperationDefaults.FindFirst("timeout") is null
            && primitive.Operations.All(one => one.Name != action)
        let timeout = primitive.Agent is { Class: "systemd" or "service" }
            && action is OperationName.Start or OperationName.Stop
            ? s_unit
            : action == OperationName.Start && VirtualAddresses.HasProvider(primitive) ? s_providerStart
            : metadata?.Actions.FirstOrDefault(one => one.Name == action)?.Timeout
        where timeout > General
        select new OperationDefinition
        {
            Id = $"{primitive.Id}-{action}{DefaultMonitors.IdSuffix}",
            Name = action,
            Attributes = ValueMap<string>.Empty.SetItem("timeout", $"{(long)timeout.Value.TotalSeconds}s"),
            Origin = primitive.Origin,
        };
}
