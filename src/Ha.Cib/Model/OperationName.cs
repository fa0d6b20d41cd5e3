namespace Ha.InformationBase.Model;

/// <summary>The names of resource agent actions, as they are passed to agents and stored in the operation
/// history.</summary>
public static class OperationName
{
    /// <summary>Starts the resource.</summary>
    public const string Start = "start";

    /// <summary>Stops the resource. It must also succeed if the resource is already stopped.</summary>
    public const string Stop = "stop";

    /// <summary>Checks the state of the resource. Without an interval, it is a probe.</summary>
    public const string Monitor = "monitor";

    /// <summary>Changes an instance of a promotable clone to the promoted role.</summary>
    public const string Promote = "promote";

    /// <summary>Changes a promoted instance back to the unpromoted role.</summary>
    public const string Demote = "demote";

    /// <summary>Informs a clone instance before and after an action on its clone.</summary>
    public const string Notify = "notify";

    /// <summary>The first step of a live migration, run on the source node.</summary>
    public const string MigrateTo = "migrate_to";

    /// <summary>The second step of a live migration, run on the target node.</summary>
    public const string MigrateFrom = "migrate_from";

    /// <summary>Applies changed parameters without a restart.</summary>
    public const string ReloadAgent = "reload-agent";

    /// <summary>What an OCF 1.0 agent runs in place of <see cref="ReloadAgent"/>.</summary>
    public const string Reload = "reload";
}
