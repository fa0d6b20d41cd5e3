using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Resources.Agents.Vip.Provider;

/// <summary>The validated parameters of an <c>ha:vip</c> resource with <c>announce = provider</c>.</summary>
/// <param name="Command">The absolute path of the program that calls the provider's API.</param>
/// <param name="Token">The token as it is configured, normally a reference to a secret; null for none.</param>
/// <param name="Servers">The provider's name or ID for each node that it does not know by the node's name.</param>
/// <param name="Interval">How often the node with the address asks the provider where it is.</param>
internal sealed record ProviderSettings(string Command, string? Token, ValueMap<string> Servers, TimeSpan Interval)
{
    /// <summary>The parameter that the agent resolves itself, so that a missing secret fails no monitor.</summary>
    public const string TokenParameter = "token";

    private const string ShippedPrefix = "/usr/share/ha/hooks/floating-ip-";

    // A query is two requests. Two nodes then use a twelfth of Hetzner's 3,600 requests an hour, and at the shortest
    // interval a quarter. DigitalOcean allows 5,000.
    private static readonly TimeSpan s_defaultInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_shortestInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_longestInterval = TimeSpan.FromHours(1);

    /// <summary>The providers whose commands are in the package.</summary>
    public static IReadOnlyList<string> Shipped { get; } = ["hetzner", "digitalocean"];

    /// <summary>The parameters that apply only to a provider's address.</summary>
    public static IReadOnlyList<AgentParameter> Parameters { get; } =
    [
        new()
        {
            Name = "provider", IsReloadable = true,
            ShortDescription = "With announce = provider, what calls the provider's API: hetzner, digitalocean, or the absolute path of a program, which runs as root",
        },
        new()
        {
            Name = TokenParameter, IsReloadable = true, IsPrivate = true,
            ShortDescription = "With announce = provider, a reference to the API token, such as \"secret://hetzner\"",
        },
        new()
        {
            Name = "servers", IsReloadable = true,
            ShortDescription = "With announce = provider, the provider's name or ID for each node, such as \"n1=web-1, n2=4711\". Defaults to the node's name",
        },
        new()
        {
            Name = "provider_interval", Type = "second", Default = "30s", IsReloadable = true,
            ShortDescription = "With announce = provider, how often (10s to 1h) the node with the address asks the provider where it is. Other nodes ask a quarter as often",
        },
    ];

    /// <summary>The names of the <see cref="Parameters"/>.</summary>
    public static IReadOnlyList<string> Names { get; } = [.. Parameters.Select(one => one.Name)];

    /// <summary>Returns the settings, and records their errors. No error contains the token.</summary>
    public static ProviderSettings Read(ParameterParser from, ValueMap<string> values)
    {
        var (provider, token) = (values.GetValueOrDefault("provider") ?? "", values.GetValueOrDefault(TokenParameter));
        var choices = $"{string.Join(", ", Shipped)}, or the absolute path of a program, without arguments";
        var isShipped = Shipped.Contains(provider);
        if (!IsProvider(provider))
        {
            // The value is not shown, because an argument could be a token.
            from.Add(new(
                "provider", provider.Length == 0 ? "announce = provider needs the parameter provider" : "provider is neither a known provider nor a path",
                $"set it to {choices}"));
        }

        if (isShipped && string.IsNullOrEmpty(token))
        {
            from.Add(new(
                TokenParameter, $"provider = {provider} needs an API token",
                $"store it with 'ha secret set {provider}', and set token = \"secret://{provider}\""));
        }

        var interval = s_defaultInterval;
        if (values.GetValueOrDefault("provider_interval") is { } text && (!IntervalText.TryParse(text, out interval)
            || interval < s_shortestInterval || interval > s_longestInterval))
        {
            from.AddError("provider_interval", "", "write a duration from 10s to 1h, because providers limit the rate of requests");
        }

        return new(isShipped ? ShippedPrefix + provider : provider, token, ReadServers(from), interval);
    }

    /// <summary>True for the name of a shipped provider, and for an absolute path without arguments.</summary>
    public static bool IsProvider(string text) => Shipped.Contains(text)
        || (text is ['/', ..] && !text.Any(one => char.IsWhiteSpace(one) || char.IsControl(one)));

    /// <summary>Returns the provider's name or ID for a node.</summary>
    public string ServerOf(string node) => Servers.GetValueOrDefault(node) ?? node;

    private static ValueMap<string> ReadServers(ParameterParser from)
    {
        var servers = ValueMap<string>.Empty;
        foreach (var entry in from.Items("servers"))
        {
            if (entry.Split('=', StringSplitOptions.TrimEntries) is not [[_, ..] node, [_, ..] server]
                || entry.Any(char.IsControl))
            {
                from.AddError("servers", $"the entry '{entry}' is not valid", "write NODE=SERVER entries with commas between them, as in \"n1=web-1, n2=4711\"");
                break;
            }

            if (servers.ContainsKey(node) || servers.Values.Contains(server))
            {
                from.AddError("servers", $"'{(servers.ContainsKey(node) ? node : server)}' is listed twice", "give each node its own server");
                break;
            }

            servers = servers.SetItem(node, server);
        }

        return servers;
    }
}
