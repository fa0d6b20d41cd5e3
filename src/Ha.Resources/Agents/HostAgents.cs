using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Secrets;

namespace Ha.Resources.Agents;

/// <summary>Dispatches each resource operation to the agent implementation for its class, after resolving
/// secrets.</summary>
/// <param name="ocf">The OCF agents.</param>
/// <param name="builtIn">The agents of class <c>ha</c>.</param>
/// <param name="fencing">The agents of class <c>stonith</c>. Starting a fence device only means that it is monitored
/// from this node.</param>
/// <param name="systemd">The agent for systemd units.</param>
/// <param name="lsb">The agent for init scripts.</param>
/// <param name="secrets">Resolves secret references in parameters. Fence agents resolve their own.</param>
/// <param name="started">Tracks which resources may be running on this host. It decides the result when an agent cannot
/// be executed.</param>
public sealed class HostAgents(
    IResourceAgents ocf, IResourceAgents builtIn, IResourceAgents fencing, IResourceAgents systemd, LsbAgents lsb,
    SecretStore secrets, StartRecord started) : IResourceAgents
{
    /// <summary>Detects when an IP address held by a resource disappears; null to disable this.</summary>
    public AddressWatch? Addresses { get; init; }

    /// <summary>Finds out which parameters an OCF agent can reload; null to restart after every change.</summary>
    public ReloadSupport? Reloads { get; init; }

    /// <summary>Returns true if a resource gets the <see cref="AgentDefaults"/> of a pair.</summary>
    public Func<string, bool> IsPair { get; init; } = static _ => false;

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        request = request with
        {
            Parameters = AgentDefaults.AddTo(request.Agent, request.Parameters, () => IsPair(request.ResourceId)),
        };
        if (request.Agent.Class is "stonith")
        {
            return await RunWith(request, cancel);
        }

        // A missing secret fails every action except stop, which may succeed without it.
        // The exception is a provider's token, without which a running address still works.
        var needed = request.Agent == VipAgent.Metadata.Agent
            ? request.Parameters.Remove(ProviderSettings.TokenParameter) : request.Parameters;
        var (error, resolved) = await secrets.Resolve(needed, request.Timeout, cancel);
        var references = needed.Where(pair => SecretChecks.IsReference(pair.Value)).Select(pair => pair.Key).ToList();
        var parameters = references.Aggregate(request.Parameters, (all, name) => all.SetItem(name, resolved[name]));
        var found = references.Select(name => resolved[name]).ToValueList();
        var mayHaveRun = started.BeforeOperation(request);
        var result = error.Length > 0 && request.Action != OperationName.Stop
            ? AgentResult.NotRun(OcfExit.NotInstalled, error)
                with { Status = OperationStatus.NoSecrets, IsAgentMissing = false }
            : await RunWith(request with { Parameters = parameters, Secrets = found }, cancel);
        Addresses?.AfterOperation(request with { Parameters = parameters }, result);
        return started.AfterOperation(request, result, mayHaveRun);
    }

    private Task<AgentResult> RunWith(AgentRequest request, CancellationToken cancel) => request.Agent.Class switch
    {
        "ocf" when Reloads is not null => Reloads.Run(ocf, request, cancel),
        "ocf" => ocf.Run(request, cancel),
        "ha" => builtIn.Run(request, cancel),
        "stonith" => fencing.Run(request, cancel),
        "systemd" => systemd.Run(request, cancel),
        "lsb" => lsb.Run(request, cancel),
        // The "service" class uses an init script if one exists, and otherwise a systemd unit.
        "service" when lsb.Has(request.Agent.Type) => lsb.Run(request, cancel),
        "service" => systemd.Run(request, cancel),
        var other => Task.FromResult(
            AgentResult.NotRun(OcfExit.NotInstalled, $"agents of class {SafeText.Of(other)} are not supported")),
    };
}
