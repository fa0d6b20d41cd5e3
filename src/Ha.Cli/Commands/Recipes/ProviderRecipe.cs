using Ha.Resources.Agents.Vip.Provider;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Writes the virtual IP of a recipe as a hosting provider's floating IP.</summary>
internal static class ProviderRecipe
{
    /// <summary>Returns the resource <c>vip</c>. The request has a provider and an address.</summary>
    public static string VirtualIp(RecipeRequest request, RecipeDraft draft)
    {
        var (provider, parts) = (request.Provider!, request.Address!.Split('/'));
        var secret = ProviderSettings.Shipped.Contains(provider) ? provider : "provider";
        draft.Steps.Add($"Create an API token that may assign the floating IP, and store it with 'ha secret set {secret}'. "
            + $"If the provider's names for the servers differ from the node names, set the parameter servers. See {Recipe.Manual}/floating-ips.md.");
        var servers = string.Join(", ", request.Nodes.Select(node => $"{node}=NAME-OR-ID"));
        return $$"""
              # The address that clients connect to. The provider's API assigns it to the node that runs the service.
              {{request.IdOf("vip")}} {
                agent = "ha:vip"
                params { ip = {{RecipeDraft.Quoted(parts[0])}}{{(parts is [_, var length] ? $", cidr_netmask = {length}" : "")}}, announce = provider }
                params { provider = {{RecipeDraft.Quoted(provider)}}, token = "secret://{{secret}}" }
                # params.servers = "{{servers}}"
                op.monitor { interval = 10s }
              }
            """;
    }
}
