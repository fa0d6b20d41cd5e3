using System.Collections.Concurrent;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Readiness;

namespace Ha.Balancing;

/// <summary>The ha:balancer agent. A balancer is running on a node while its nftables table exists there. A failing
/// server is no failure of the resource, because restarting or moving the balancer would not help.</summary>
public sealed class BalancerAgent(AgentContext context) : IResourceAgents, IReadinessSource, IDisposable
{
    /// <summary>The entry that registers this agent as a built-in agent.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = BalancerParameters.Metadata,
        Create = around => new BalancerAgent(around),
        Parser = new("HA2180", static (id, values) => BalancerParameters.Read(id, values).Errors)
        {
            RepeatsSection = true,
        },
        CheckFile = BalancerSection.Check,
        Section = BalancerSection.InClusterFile,
        InspectHost = static async (parameters, _, _) => [.. HostFindings(parameters, await InputFirewall.OfHost())],
    };

    private const string TablePrefix = "ha_lb_";

    private readonly ConcurrentDictionary<string, ClusterBalancer> _running = new(StringComparer.Ordinal);

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var began = context.Time.GetTimestamp();
        var (code, reason) = await Act(request, InstanceId.ResourceOf(request.ResourceId));
        return new AgentResult(
            code == OcfExit.NotInstalled ? OperationStatus.NotInstalled : OperationStatus.Done, code,
            SafeText.Of(reason), context.Time.GetElapsedTime(began))
        {
            WasRun = code != OcfExit.Misconfigured || request.IsProbe,
            RestartParameters = ReloadSupport.LeavesRunning(request, code)
                ? ReloadSupport.RestartParametersOf(BalancerParameters.Metadata) : null,
        };
    }

    /// <inheritdoc/>
    public Observation Observe(Primitive primitive, Configuration configuration) =>
        _running.GetValueOrDefault(primitive.Id)?.Runner.Readiness
        ?? (Nftables.Program is null ? new(ResourceReadiness.NotReady(Nftables.Missing)) : ServerRules.NotRunning);

    /// <summary>Stops the health checks. The rules stay in effect, and the next daemon adopts them.</summary>
    public void Dispose()
    {
        foreach (var balancer in _running.Values)
        {
            _ = balancer.DisposeAsync().AsTask();
        }

        _running.Clear();
    }

    private async Task<(int Code, string Reason)> Act(AgentRequest request, string id)
    {
        var table = TableName.Of(TablePrefix, id);
        if (request.Action == OperationName.Stop)
        {
            return await Stop(id, table);
        }

        if (request.Action == OperationName.Monitor)
        {
            if (_running.TryGetValue(id, out var running))
            {
                return Outcome(running.Runner.LastingError);
            }

            if (!Nftables.Tables(out var unknown).Exists(one => one.Name == table))
            {
                return unknown.Length > 0 ? Outcome(unknown) : (OcfExit.NotRunning, "");
            }
        }

        var (balancer, errors) = BalancerParameters.Read(id, request.Parameters);
        return request.Action switch
        {
            OperationName.Notify => (OcfExit.Ok, ""),
            _ when balancer is null => (OcfExit.Misconfigured, $"{errors[0]}"),
            OperationName.Start or "validate-all" when Nftables.Program is null => (OcfExit.NotInstalled, Nftables.Missing),
            "validate-all" => (OcfExit.Ok, ""),

            // A probe that finds the table of an earlier daemon adopts it.
            OperationName.Start or OperationName.ReloadAgent or OperationName.Monitor =>
                await Configure(request, balancer, table),
            _ => (OcfExit.Unimplemented, $"ha:balancer does not support the action {request.Action}"),
        };
    }

    private async Task<(int Code, string Reason)> Configure(AgentRequest request, Balancer balancer, string table)
    {
        var running = _running.GetOrAdd(balancer.Id, id => new ClusterBalancer(id, table, context, IsStray));
        var error = await running.Runner.Configure(
            balancer, request.Action == OperationName.Monitor ? default : request.Timeout * 0.75);
        await context.PublishReadiness(balancer.Id);
        return Outcome(error);
    }

    private static (int Code, string Reason) Outcome(string error) =>
        (error.Length == 0 ? OcfExit.Ok : OcfExit.Failed, error);

    private static IEnumerable<HostFinding> HostFindings(ValueMap<string> parameters, InputFirewall firewall)
    {
        if (Nftables.Program is null)
        {
            yield return new HostFinding("HA2182", "load balancing requires the nft command, which is not installed on this host", $"{Nftables.HowToInstall} on every node");
        }

        if (BalancerParameters.Read("", parameters).Balancer is { } balancer)
        {
            if (firewall.Problem(balancer, Restriction.OfHost) is var (text, fix))
            {
                yield return new HostFinding(InputFirewall.Code, text, fix);
            }

            foreach (var problem in CheckScripts.Problems(balancer))
            {
                yield return new HostFinding("HA2214", $"the health check would fail for every backend server that uses it: {problem}", "correct check.command, or install the script on every node");
            }
        }
    }

    private bool IsStray(TableName table) => table.Name.StartsWith(TablePrefix, StringComparison.Ordinal)
        && !_running.Keys.Any(id => TableName.Of(TablePrefix, id) == table.Name)
        && !BalancerReport.Configured(context.Committed().Configuration)
            .Any(one => TableName.Of(TablePrefix, one.Id) == table.Name);

    private async Task<(int Code, string Reason)> Stop(string id, string table)
    {
        if (_running.TryRemove(id, out var running))
        {
            await running.DisposeAsync();
        }

        var error = Nftables.Delete(one => one.Name == table);
        running?.Runner.EndUdpFlows();
        await (running?.Withdraw() ?? Task.CompletedTask);
        return Outcome(error);
    }
}
