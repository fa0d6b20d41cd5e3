using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents;

/// <summary>The input of one call of a resource agent.</summary>
public sealed record AgentRequest
{
    /// <summary>The meta attribute of a probe that names the agent whose running service it may adopt.</summary>
    public const string PreviousAgent = "previous_agent";

    /// <summary>The agent to call.</summary>
    public required AgentName Agent { get; init; }

    /// <summary>The ID of the resource or clone instance.</summary>
    public required string ResourceId { get; init; }

    /// <summary>The action, such as start, stop or monitor.</summary>
    public required string Action { get; init; }

    /// <summary>The interval of a recurring operation, otherwise zero. A monitor with a zero interval is a
    /// probe.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>The time after which the agent and its process group are killed.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>The agent's parameters.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The parameter values that were resolved from secrets. They must not appear in logs or exit
    /// reasons.</summary>
    public ValueList<string> Secrets { get; init; }

    /// <summary>The meta attributes passed to the agent, named without the <c>CRM_meta_</c> prefix.</summary>
    public ValueMap<string> Meta { get; init; }

    /// <summary>Name of this node.</summary>
    public required string Node { get; init; }

    /// <summary>The log index of the committed intent for this call, which is unique and increasing. It is 0 for a
    /// repetition of a recurring operation and for a call without an intent.</summary>
    public long IntendedAt { get; init; }

    /// <summary>The exit code that matches the state that the cluster expects the resource to be in.</summary>
    public int Expected { get; init; }

    /// <summary>True for a monitor that does not recur.</summary>
    public bool IsProbe => Action == OperationName.Monitor && Interval == TimeSpan.Zero;

    /// <summary>Lets a built-in agent report progress, after which the operation has its whole timeout again.</summary>
    public Action? RestartTimeout { get; init; }
}

/// <summary>The result of one call of a resource agent.</summary>
/// <param name="Status">Done if the agent ran to completion, whatever its exit code.</param>
/// <param name="ExitCode">The agent's exit code; 1 if it was killed.</param>
/// <param name="ExitReason">The agent's explanation of a failure, sanitized and limited to 512 characters; empty if
/// there is none.</param>
/// <param name="Took">How long the agent ran.</param>
public sealed record AgentResult(OperationStatus Status, int ExitCode, string ExitReason, TimeSpan Took)
{
    /// <summary>False if the agent could not be executed, or gave up before it did anything. The result then reveals
    /// nothing about the resource, and the resource is unchanged; see <see cref="StartRecord"/>.</summary>
    public bool WasRun { get; init; } = true;

    /// <summary>True if the agent could not be executed because it is not installed.</summary>
    public bool IsAgentMissing { get; init; }

    /// <summary>If the agent supports a reload, the parameters that it cannot reload; otherwise null. It is set
    /// only when a non-recurring action leaves the resource running.</summary>
    public ValueList<string>? RestartParameters { get; init; }

    /// <summary>Returns the result of a built-in agent that has done nothing, because of its parameters.</summary>
    public static AgentResult Rejected(ValueList<ParameterError> errors) =>
        new(OperationStatus.Done, OcfExit.Misconfigured, SafeText.Of($"{errors[0]}"), TimeSpan.Zero) { WasRun = false };

    /// <summary>Returns the result for an agent that could not be executed.</summary>
    /// <param name="exitCode">5 if the agent is not installed, otherwise the OCF code that best describes the
    /// problem.</param>
    /// <param name="reason">The problem and, if known, how to fix it.</param>
    public static AgentResult NotRun(int exitCode, string reason) => new(
        exitCode == 5 ? OperationStatus.NotInstalled : OperationStatus.Error, exitCode, reason, TimeSpan.Zero)
    {
        WasRun = false,
        IsAgentMissing = exitCode == 5,
    };
}

/// <summary>Runs resource agents on a host. The simulator has its own implementation.</summary>
public interface IResourceAgents
{
    /// <summary>Runs one action. Errors are reported in the result; only cancellation throws.</summary>
    Task<AgentResult> Run(AgentRequest request, CancellationToken cancel);
}

/// <summary>The input of one call of a fence agent.</summary>
public sealed record FenceRequest
{
    /// <summary>The resource ID of the fence device.</summary>
    public required string DeviceId { get; init; }

    /// <summary>The fence agent to call.</summary>
    public required AgentName Agent { get; init; }

    /// <summary>The action: on, off, reboot, status, monitor or list.</summary>
    public required string Action { get; init; }

    /// <summary>The name of the node to act on; empty for monitor and list.</summary>
    public string Target { get; init; } = "";

    /// <summary>The device's parameters, including the <c>pcmk_*</c> parameters.</summary>
    public ValueMap<string> Parameters { get; init; }

    /// <summary>The time after which the agent is killed.</summary>
    public required TimeSpan Timeout { get; init; }

    /// <summary>True to fail without contacting the device unless the agent's metadata shows that it reads and switches
    /// power.</summary>
    public bool NeedsPowerSwitch { get; init; }

    /// <summary>True if this "off" is the first half of a reboot. An agent that cannot switch the host on again gets
    /// "reboot" instead.</summary>
    public bool IsForReboot { get; init; }

    /// <summary>How often the agent may be called within the timeout, until it succeeds.</summary>
    public int Tries { get; init; } = 1;
}

/// <summary>The result of one call of a fence agent.</summary>
/// <param name="Succeeded">True if the agent reported that it performed and verified the action.</param>
/// <param name="Text">The agent's message or a description of the error, sanitized for printing.</param>
/// <param name="Output">Up to 64 KiB of the agent's standard output.</param>
/// <param name="Took">How long the agent ran.</param>
public sealed record FenceResult(bool Succeeded, string Text, string Output, TimeSpan Took)
{
    /// <summary>The <see cref="Text"/> of a status query whose target is powered off.</summary>
    public const string Off = "off";

    /// <summary>True if the agent was not called, because it does not read and switch power.</summary>
    public bool IsUnsupported { get; init; }

    /// <summary>True if a status query has found its target powered off.</summary>
    public bool IsOff => Succeeded && Text == Off;
}

/// <summary>Runs fence agents on a host.</summary>
public interface IFenceAgents
{
    /// <summary>Runs one action. Errors are reported in the result. Cancellation ends the agent, which fails the action
    /// or throws.</summary>
    Task<FenceResult> Run(FenceRequest request, CancellationToken cancel);
}
