using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Decides what a node reports when a built-in agent has rejected its parameters.</summary>
/// <remarks>The check of a configuration knows neither a secret's value nor which rules hold on a node. Both can differ
/// between nodes, so such a mistake bans only this node. OCF_ERR_CONFIGURED would also stop the resource wherever it
/// is healthy.</remarks>
internal static class RejectionRules
{
    public static AgentResult ResultOf(BuiltInAgent agent, AgentRequest request, AgentResult rejected, Cib cib)
    {
        var id = InstanceId.ResourceOf(request.ResourceId);
        var name = agent.Parser.ErrorsOf(id, request.Parameters) is [var first, ..] ? first.Name : "";
        var isSecret = request.Parameters.TryGetValue(name, out var value) && request.Secrets.Contains(value);
        var result = isSecret
            ? rejected with { ExitReason = $"parameter {name} refers to a secret whose value is not valid for it; correct the secret" }
            : rejected;
        var isOfNode = isSecret
            || ParameterVariants.OfBuiltInAgents(cib.Configuration).Any(one => one.Primitive.Id == id && one.HasRules);

        // A probe that finds something not installed is not repeated when the parameters change.
        return isOfNode && !request.IsProbe
            ? result with { Status = OperationStatus.NotInstalled, ExitCode = OcfExit.NotInstalled } : result;
    }
}
