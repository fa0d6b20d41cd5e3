using Ha.InformationBase.Model;

namespace Ha.Resources.Proxy;

/// <summary>Chooses the proxy for a URL from the variables <c>https_proxy</c>, <c>http_proxy</c>, <c>all_proxy</c> and
/// <c>no_proxy</c>. Pure functions.</summary>
/// <remarks>.NET reads these variables only from the process's own environment, and only once.</remarks>
internal static class ProxyRules
{
    /// <summary>Returns true if the variable's value is the URL of a proxy.</summary>
    public static bool IsProxyVariable(string name) =>
        name is "https_proxy" or "http_proxy" or "all_proxy" or "HTTPS_PROXY" or "HTTP_PROXY" or "ALL_PROXY";

    /// <summary>Returns the proxy, or null for a direct connection.</summary>
    /// <param name="target">The URL of the request.</param>
    /// <param name="sources">Each returns a variable's value. The first that names a proxy for the scheme
    /// decides.</param>
    public static ProxyAddress? For(Uri target, params IEnumerable<Func<string, string?>> sources)
    {
        foreach (var source in sources)
        {
            string? Value(string name) => ((string?[])[source(name), source(name.ToUpperInvariant())])
                .FirstOrDefault(value => !string.IsNullOrEmpty(value));
            if ((Value($"{target.Scheme}_proxy") ?? Value("all_proxy")) is not { } text)
            {
                continue;
            }

            // A proxy on another host would connect to its own loopback address.
            var exceptions = (Value("no_proxy") ?? "").Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
            return Parse(text) is { } proxy && (!target.IsLoopback || proxy.Url.IsLoopback)
                && !exceptions.Any(entry => Covers(entry, target)) ? proxy : null;
        }

        return null;
    }

    /// <summary>Parses <c>[SCHEME://][USER:PASSWORD@]HOST[:PORT]</c>. Returns null if it is invalid.</summary>
    public static ProxyAddress? Parse(string text)
    {
        var (scheme, rest) = text.Split("://", 2) is [var given, var after] ? (given, after) : ("http", text);

        // People rarely encode the special characters of a password.
        var at = rest.LastIndexOf('@');
        var account = Array.ConvertAll(rest[..Math.Max(at, 0)].Split(':', 2), Uri.UnescapeDataString);

        // .NET always lets a SOCKS5 proxy resolve the name, which is what curl calls socks5h.
        return Uri.TryCreate($"{(scheme == "socks5h" ? "socks5" : scheme)}://{rest[(at + 1)..]}", UriKind.Absolute, out var url)
            && url is { Scheme: "http" or "https" or "socks4" or "socks4a" or "socks5", Host: [_, ..] }
            ? new(url, account[0], account.ElementAtOrDefault(1) ?? "") : null;
    }

    private static bool Covers(string entry, Uri target)
    {
        var port = FormattableString.Invariant($":{target.Port}");
        var host = entry.EndsWith(port, StringComparison.Ordinal)
            && AddressText.Parse(entry.Trim('[', ']')) is null ? entry[..^port.Length] : entry;
        if (AddressText.ParseStored(target.IdnHost) is { } address)
        {
            return host == "*" || AddressText.ParseNetwork(host)?.Contains(address) is true
                || address.Equals(AddressText.Parse(host.Trim('[', ']')));
        }

        return host == "*" || $".{target.IdnHost.TrimEnd('.')}".EndsWith(
            $".{host.TrimStart('*').Trim('.')}", StringComparison.OrdinalIgnoreCase);
    }
}

/// <summary>A proxy.</summary>
/// <param name="Url">Has no credentials, so messages may show it.</param>
/// <param name="User">Empty if the proxy needs none.</param>
/// <param name="Password">The user's password.</param>
internal sealed record ProxyAddress(Uri Url, string User, string Password);
