namespace Ha.InformationBase.Model;

/// <summary>Gives the operations that the configuration does not mention the timeouts that their agents suggest, as pcs
/// does. With the general default of 20 s, an ordinary slow stop would get a healthy node fenced.</summary>
/// <remarks>A suggestion is used only to allow more time, and never if <c>op-defaults</c> has a timeout.</remarks>
public static class DefaultTimeouts
{
    /// <summary>The timeout of an operation for which nothing else applies.</summary>
    public static readonly TimeSpan General = TimeSpan.FromSeconds(20);

    // Longer than the 90 s after which systemd, by default, gives up on a start or kills a service that does not stop.
    private static readonly TimeSpan s_unit = TimeSpan.FromSeconds(100);

    private static readonly string[] s_actions =
    [
        OperationName.Start, OperationName.Stop, OperationName.Promote, OperationName.Demote, OperationName.MigrateTo,
        OperationName.MigrateFrom,
    ];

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
            ? s_unit : metadata?.Actions.FirstOrDefault(one => one.Name == action)?.Timeout
        where timeout > General
        select new OperationDefinition
        {
            Id = $"{primitive.Id}-{action}{DefaultMonitors.IdSuffix}",
            Name = action,
            Attributes = ValueMap<string>.Empty.SetItem("timeout", $"{(long)timeout.Value.TotalSeconds}s"),
            Origin = primitive.Origin,
        };
}
