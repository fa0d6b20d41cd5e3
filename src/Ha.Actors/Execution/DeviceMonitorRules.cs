using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Actors.Execution;

/// <summary>Reports a fence device that does not answer its monitor as degraded instead of failed.</summary>
/// <remarks>A restart cannot repair a device. It would only make more calls, which use up the few sessions of a BMC,
/// and end with a ban from every node. A degraded device keeps its monitor, so the state clears when it answers again.
/// Fencing never depends on this state.</remarks>
internal static class DeviceMonitorRules
{
    /// <summary>Returns the result to record for an operation.</summary>
    public static AgentResult Adapt(OperationIntent intent, AgentResult result)
    {
        if (!IsDeviceMonitor(intent) || HasOwnResponse(intent) || result.ExitCode is OcfExit.Ok or OcfExit.NotRunning)
        {
            return result;
        }

        return result with
        {
            Status = OperationStatus.Done,
            ExitCode = OcfExit.Degraded,
            ExitReason = $"the fence device failed its check ({result.ExitReason}), so fencing through it would probably fail too. "
                + "Check its address, its credentials and the network, then run 'ha fence test'",
        };
    }

    private static bool IsDeviceMonitor(OperationIntent intent) => intent.Agent.IsFencing
        && intent.Entry is { Operation: OperationName.Monitor, Interval.Ticks: > 0 }
        && ResultRules.Expected(intent.Entry) == OcfExit.Ok;

    private static bool HasOwnResponse(OperationIntent intent) =>
        intent.Meta.GetValueOrDefault("on_fail") is not (null or "restart");
}
