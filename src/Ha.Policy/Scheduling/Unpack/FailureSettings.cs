using Ha.InformationBase.Model;
using Ha.Policy.Rules;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Determines the on-fail response to a failure in the operation history. Source: Pacemaker Explained,
/// "Operation properties".</summary>
internal static class FailureSettings
{
    /// <summary>Returns the severity of a response. If there are several failures, the most severe response is
    /// used.</summary>
    public static int Severity(FailureResponse response) => response switch
    {
        FailureResponse.Ignore => 0,
        FailureResponse.Demote => 1,
        FailureResponse.Restart => 2,
        FailureResponse.ResetRemote => 3,
        FailureResponse.RestartContainer => 4,
        FailureResponse.Ban => 5,
        FailureResponse.Block => 6,
        FailureResponse.Stop => 7,
        FailureResponse.Standby => 8,
        _ => 9,
    };

    /// <summary>Returns the configured definition of an operation; null if there is none.</summary>
    public static OperationDefinition? DefinitionOf(PolicyResource resource, string task, TimeSpan interval)
    {
        if (resource.Primitive is not { } primitive)
        {
            return null;
        }

        foreach (var operation in primitive.Operations)
        {
            if (operation.Name == task && operation.Interval == interval)
            {
                return operation;
            }
        }

        return task is Tasks.MigrateTo or Tasks.MigrateFrom
            ? DefinitionOf(resource, "migrate", TimeSpan.Zero)
            : null;
    }

    /// <summary>Returns an operation's setting from its own attributes, its meta attributes or the operation defaults,
    /// in that order.</summary>
    public static string? Setting(
        PolicyRun run, PolicyResource resource, string task, TimeSpan interval, OperationDefinition? definition,
        string name)
    {
        if (definition?.Attributes.GetValueOrDefault(name) is { } written)
        {
            return written;
        }

        var input = run.RuleInput with
        {
            Agent = resource.Agent,
            Operation = task,
            Interval = interval,
        };
        if (definition is { Meta.IsEmpty: false }
            && AttributeSets.Unpack(definition.Meta, input, out _).GetValueOrDefault(name).Value is { } own)
        {
            return own;
        }

        var defaults = run.Cib.Configuration.OperationDefaults;
        return defaults.IsEmpty ? null : AttributeSets.Unpack(defaults, input, out _).GetValueOrDefault(name).Value;
    }

    /// <summary>Returns the response to a failure of an operation.</summary>
    public static FailureResponse Of(PolicyRun run, PolicyResource resource, string task, TimeSpan interval)
    {
        var definition = DefinitionOf(resource, task, interval);
        var written = Setting(run, resource, task, interval, definition, "on-fail")
            ?? (run.IsLive && AgentDefaults.IgnoresFailure(resource.Agent, task, interval) ? "ignore" : null);
        var value = ConfiguredResponse(run, resource, task, interval, definition, written);
        var isProbe = task == Tasks.Monitor && interval == TimeSpan.Zero;

        // A failed remote connection requires fencing. A failed probe or start does not, because no connection was
        // lost.
        if ((value is null || !resource.IsManaged) && resource.RemoteNode is { IsGuest: false }
            && !isProbe && task != Tasks.Start)
        {
            return resource.IsManaged ? FailureResponse.ResetRemote : FailureResponse.Stop;
        }

        if (value is not null)
        {
            return value.Value;
        }

        if (resource.Launcher is not null)
        {
            return FailureResponse.RestartContainer;
        }

        // A built-in database agent refuses a promotion that could lose data. A restart would only undo its replay.
        if (run.IsLive && task == Tasks.Promote && resource.Agent is { Class: "ha" })
        {
            return FailureResponse.Demote;
        }

        return task != Tasks.Stop ? FailureResponse.Restart
            : run.Options.IsFencingEnabled ? FailureResponse.Fence
            : FailureResponse.Block;
    }

    // Returns the configured on-fail response. Returns null, which selects the default, if none is set or the value is
    // invalid for this operation.
    private static FailureResponse? ConfiguredResponse(
        PolicyRun run, PolicyResource resource, string task, TimeSpan interval, OperationDefinition? definition,
        string? written)
    {
        if (written is null)
        {
            return task == Tasks.Demote ? OfPromotedMonitor(run, resource) : null;
        }

        var response = Parse(run, resource, written);
        if (response == FailureResponse.Demote && task != Tasks.Promote)
        {
            var role = ValueText.RoleOf(Setting(run, resource, task, interval, definition, "role"));
            return task == Tasks.Monitor && interval > TimeSpan.Zero && role == Role.Promoted ? response : null;
        }

        // on-fail=standby and on-fail=stop cannot recover from a failed stop.
        return task == Tasks.Stop && (response == FailureResponse.Standby || ValueText.EqualsIgnoreCase(written, "stop"))
            ? null
            : response;
    }

    // A failed demote uses the on-fail of the monitor for the promoted role.
    private static FailureResponse? OfPromotedMonitor(PolicyRun run, PolicyResource resource)
    {
        foreach (var operation in resource.Primitive?.Operations ?? [])
        {
            if (operation.Name != Tasks.Monitor || operation.Interval == TimeSpan.Zero
                || ValueText.RoleOf(operation.Attributes.GetValueOrDefault("role")) != Role.Promoted
                || !BooleanText.Parse(operation.Attributes.GetValueOrDefault("enabled"), true))
            {
                continue;
            }

            var written = Setting(run, resource, Tasks.Monitor, operation.Interval, operation, "on-fail");
            if (written is not null && !ValueText.EqualsIgnoreCase(written, "demote"))
            {
                return Parse(run, resource, written);
            }
        }

        return null;
    }

    private static FailureResponse? Parse(PolicyRun run, PolicyResource resource, string text) =>
        text.ToLowerInvariant() switch
        {
            "block" => FailureResponse.Block,
            "fence" => run.Options.IsFencingEnabled ? FailureResponse.Fence : FailureResponse.Stop,
            "standby" => FailureResponse.Standby,
            "ignore" or "nothing" => FailureResponse.Ignore,
            "migrate" => FailureResponse.Ban,
            "stop" => FailureResponse.Stop,
            "restart" => FailureResponse.Restart,
            "restart-container" => resource.Launcher is null ? null : FailureResponse.RestartContainer,
            "demote" => FailureResponse.Demote,
            _ => null,
        };
}
