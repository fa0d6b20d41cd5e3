using System.Text;
using Ha.Cli.Commands.Recipes;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Agents;

/// <summary>Generates a piece of cluster.conf from an agent's metadata.</summary>
internal static class AgentSnippet
{
    /// <summary>Returns the parameters that a configuration must set. The cluster itself passes the action and the
    /// target to a fence agent.</summary>
    public static IEnumerable<AgentParameter> Required(IEnumerable<AgentParameter> parameters, bool isFencing) =>
        parameters.Where(one => one is { IsRequired: true, Default: null or "", IsDeprecated: false, ReplacedBy: null }
            && !(isFencing && one.Name is "action" or "port" or "plug" or "nodename"));

    /// <summary>Returns a resource or fence device with the required parameters and the recommended
    /// operations.</summary>
    public static string Of(AgentMetadata metadata)
    {
        var agent = metadata.Agent;
        var id = "my-" + string.Concat(agent.Type.Select(one => char.IsAsciiLetterOrDigit(one) ? char.ToLowerInvariant(one) : '-'));
        var text = new StringBuilder(agent.IsFencing
            ? $"fencing.{id} {{\n  agent = {RecipeDraft.Quoted(agent.Type)}\n  targets = [{RecipeDraft.Placeholder}]   # The nodes that this device can fence\n"
            : $"resources.{id} {{\n  agent = {RecipeDraft.Quoted(agent.ToString())}\n");
        var parameters = Required(metadata.Parameters, agent.IsFencing)
            .Union(metadata.Parameters.Where(one => agent.IsFencing && one.Name is "ip" or "username" or "password"))
            .Select(one => $"{HoconWriter.Key(one.Name)} = "
                + (SecretChecks.IsSecret(one.Name) ? $"\"secret://{id}\"   # Store the value with 'ha secret set {id}'" : RecipeDraft.Placeholder));
        Block(text, "params", [.. parameters]);
        var isPromotable = metadata.Actions.Any(action => action.Name == OperationName.Promote);
        Block(text, "op", agent.IsFencing ? [] : [.. Operations(metadata, isPromotable)]);
        text.Append("}\n");
        return isPromotable ? $"{text}clones.{id}-clone {{ of = {id}, meta.promotable = true }}\n" : text.ToString();
    }

    private static IEnumerable<string> Operations(AgentMetadata metadata, bool isPromotable)
    {
        // An agent suggests a minimum. The default is kept if it is longer, because a stop timeout fences the node.
        string Timeout(string name) => metadata.Actions.Where(action => action.Name == name)
            .Max(action => action.Timeout)
            is { TotalSeconds: >= 20 } timeout ? $"timeout = {HoconUnits.Show(timeout)}" : "";
        foreach (var name in ((string[])["start", "stop", "promote", "demote"]).Where(name => Timeout(name).Length > 0))
        {
            yield return $"{name} {{ {Timeout(name)} }}";
        }

        var interval = metadata.Actions
            .FirstOrDefault(action => action is { Name: OperationName.Monitor, Interval.Ticks: > 0 })
            ?.Interval ?? TimeSpan.FromSeconds(10);
        var rest = Timeout(OperationName.Monitor) is { Length: > 0 } monitor ? $", {monitor}" : "";
        yield return $"monitor {{ interval = {HoconUnits.Show(interval)}{rest}{(isPromotable ? ", role = Unpromoted" : "")} }}";
        if (isPromotable)
        {
            // The two monitors must have different intervals.
            yield return $"monitor-promoted {{ name = monitor, interval = {HoconUnits.Show(interval / 2)}{rest}, role = Promoted }}";
        }
    }

    private static void Block(StringBuilder text, string name, string[] lines) =>
        text.Append(lines.Length == 0 ? "" : $"  {name} {{\n{string.Concat(lines.Select(line => $"    {line}\n"))}  }}\n");
}
