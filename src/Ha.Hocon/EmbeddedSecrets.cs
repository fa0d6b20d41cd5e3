using System.Text.RegularExpressions;

namespace Ha.Hocon;

/// <summary>Finds secrets inside longer values: the password or token of a URL, an option such as password=WORD in a
/// mount or connection string, and an Authorization header.</summary>
public static partial class EmbeddedSecrets
{
    /// <summary>The text that replaces a secret.</summary>
    public const string Mask = "*****";

    /// <summary>True if the text contains a secret.</summary>
    public static bool AreIn(string text) => Hidden(text) != text;

    /// <summary>Returns the text with each secret replaced by <see cref="Mask"/>.</summary>
    public static string Hidden(string text)
    {
        if (text.AsSpan().IndexOfAny("=:-") < 0)
        {
            return text;
        }

        text = UrlPassword().Replace(text, "${1}" + Mask + "@");
        text = HttpUrl().Replace(text, url => url.Groups[1].Value + PathToken().Replace(url.Groups[2].Value, Mask));
        text = Authorization().Replace(text, "${1}" + Mask);
        text = ListedOption().Replace(text, option =>
            IsSecretOption(option.Groups["name"].Value, option.Groups["value"].Value.Trim('"'))
                ? $"{option.Groups["lead"].Value}\"{Mask}\"" : option.Value);
        return Option().Replace(text, option =>
        {
            var (name, value) = (option.Groups["name"].Value, option.Groups["value"].Value);
            return IsSecretOption(name, value.Trim('"', '\'')) ? option.Groups["lead"].Value + Mask
                : option.Groups["lead"].Value + (value.Contains('=', StringComparison.Ordinal) ? Inner(value) : value);
        });
    }

    /// <summary>Returns an HTTP URL without its credentials, path and query, because the path of a webhook is often its
    /// only secret. Other text is returned as by <see cref="Hidden"/>.</summary>
    public static string HostOnly(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            ? $"{url.Scheme}://{url.Authority}/{(url.PathAndQuery == "/" ? "" : Mask)}"
            : Hidden(text);

    // Handles a value that holds further options, such as options="user=a,password=b".
    private static string Inner(string value) => Name().Matches(value)
        .FirstOrDefault(name => IsSecretOption(name.Value[..^1], StartOf(value, name.Index + name.Length)))
        is { } secret
            ? value[..(secret.Index + secret.Length)] + Mask + (value[0] is '"' or '\'' ? value[..1] : "")
            : value;

    // The first characters decide, and copying the whole rest for each name would take quadratic time.
    private static string StartOf(string text, int at) => text.Substring(at, Math.Min(16, text.Length - at));

    // credentials=/etc/cifs and sslkey=/etc/key.pem name a file, and secret://NAME is a reference.
    private static bool IsSecretOption(string name, string value) =>
        (SecretNames.IsSecret(name) || name is "sig" or "signature") && value.Length > 0 && value != Mask
        && !(value.StartsWith('/') && !name.Contains("pass", StringComparison.OrdinalIgnoreCase))
        && !Reference().IsMatch(value);

    [GeneratedRegex(@"(://[^/:@\s""]*:)[^/\s""]+@")]
    private static partial Regex UrlPassword();

    [GeneratedRegex(@"(https?://[^/\s""]+)([^\s""?]*)")]
    private static partial Regex HttpUrl();

    // A long run of letters and digits that has both, as in the webhook URLs of chat services.
    [GeneratedRegex("(?<![A-Za-z0-9])(?=[A-Za-z]*[0-9])(?=[0-9]*[A-Za-z])[A-Za-z0-9]{20,}")]
    private static partial Regex PathToken();

    [GeneratedRegex(@"(authorization: *(?:bearer |basic |token )?)[^\s""']+", RegexOptions.IgnoreCase)]
    private static partial Regex Authorization();

    [GeneratedRegex("""(?<![\w.-])(?<lead>(?<name>[\w.-]+)=|--(?<name>[\w-]+) +(?!-))(?<value>"[^"]*"|'[^']*'|[^\s,;&?"']+)""")]
    private static partial Regex Option();

    // An option and its value as two items of a list.
    [GeneratedRegex("""(?<![\w.-])(?<lead>--(?<name>[\w-]+)"?, *)(?!"?--)(?<value>"(?:\\.|[^"\\])*"|[^\s,\]"]+)""")]
    private static partial Regex ListedOption();

    [GeneratedRegex(@"(?<![\w.-])[\w.-]+=")]
    private static partial Regex Name();

    [GeneratedRegex("^(secret|file|cred)://")]
    private static partial Regex Reference();
}
