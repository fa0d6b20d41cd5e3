using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Secrets;

namespace Ha.Resources.Agents;

/// <summary>All agents of this host, by class.</summary>
/// <param name="ocf">OCF agents.</param>
/// <param name="builtIn">Agents of class ha.</param>
/// <param name="fencing">Agents of class stonith: a device is "started" when it may be watched.</param>
/// <param name="systemd">Units.</param>
/// <param name="lsb">Init scripts.</param>
/// <param name="secrets">Where parameters that name a secret find it. The fence agents look theirs up themselves.</param>
/// <param name="started">What may run here, for when an agent cannot be run.</param>
public sealed class HostAgents(
    IResourceAgents ocf, IResourceAgents builtIn, IResourceAgents fencing, IResourceAgents systemd, LsbAgents lsb,
    SecretStore secrets, StartRecord started) : IResourceAgents
{
    /// <summary>Hears when an address that a resource holds goes; null for nobody.</summary>
    public AddressWatch? Addresses { get; init; }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        if (request.Agent.Class is "stonith")
        {
            return await RunWith(request, cancel).ConfigureAwait(false);
        }

        // Without its secret a resource cannot run here; it may be able to stop.
        var (error, parameters) = await secrets.Resolve(request.Parameters, request.Timeout, cancel)
            .ConfigureAwait(false);
        var found = request.Parameters.Where(pair => SecretChecks.IsReference(pair.Value))
            .Select(pair => parameters[pair.Key]).ToValueList();
        var mayHaveRun = started.Begins(request);
        var result = error.Length > 0 && request.Action != "stop"
            ? AgentResult.NotRun(5, error) with { Status = OperationStatus.NoSecrets }
            : await RunWith(request with { Parameters = parameters, Secrets = found }, cancel).ConfigureAwait(false);
        Addresses?.Ends(request with { Parameters = parameters }, result);
        return started.Ends(request, result, mayHaveRun);
    }

    private Task<AgentResult> RunWith(AgentRequest request, CancellationToken cancel) => request.Agent.Class switch
    {
        "ocf" => ocf.Run(request, cancel),
        "ha" => builtIn.Run(request, cancel),
        "stonith" => fencing.Run(request, cancel),
        "systemd" => systemd.Run(request, cancel),
        "lsb" => lsb.Run(request, cancel),
        // An init script where there is one, else a unit.
        "service" when lsb.Has(request.Agent.Type) => lsb.Run(request, cancel),
        "service" => systemd.Run(request, cancel),
        var other => Task.FromResult(
            AgentResult.NotRun(5, $"agents of class {SafeText.Of(other)} are not supported")),
    };
}
