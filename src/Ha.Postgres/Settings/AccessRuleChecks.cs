using System.Text.RegularExpressions;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Postgres.Settings;

/// <summary>Finds the mistakes in the parameter <c>hba</c> that every version of PostgreSQL rejects. The server checks
/// the rest. Source: PostgreSQL's manual, "The pg_hba.conf File".</summary>
internal static partial class AccessRuleChecks
{
    private static readonly string[] s_types = ["local", "host", "hostssl", "hostnossl", "hostgssenc", "hostnogssenc"];
    private static readonly string[] s_includes = ["include", "include_if_exists", "include_dir"];

    private static readonly string[] s_methods =
    [
        "trust", "reject", "scram-sha-256", "md5", "password", "gss", "sspi", "ident", "peer", "ldap", "radius", "cert",
        "pam", "bsd", "oauth",
    ];

    /// <summary>Returns the first mistake, or empty. It shows no option of a rule, which may be a password.</summary>
    public static string ErrorOf(string rules) => Continuation().Replace(rules, "").Split('\n')
        .Select(line => Field().Matches(line).Select(field => field.Value).TakeWhile(field => field[0] != '#')
            .ToArray())
        .Where(fields => fields.Length > 0)
        .Select((fields, index) => MistakeIn(fields) is { } mistake ? $"parameter hba has a mistake in rule {index + 1}: {mistake}" : "")
        .FirstOrDefault(error => error.Length > 0, "");

    private static string? MistakeIn(string[] fields) => fields.Select(field => field.Trim('"')).ToArray() switch
    {
        [var type, _] when s_includes.Contains(type) => null,
        [var type, ..] when !s_types.Contains(type) => $"{Shown(type)} is not a connection type; write one of {string.Join(", ", s_types)}",
        ["local", _, _, var method, ..] => MistakeInMethod(method),
        ["local", ..] => "a field is missing; write local DATABASE USER METHOD",
        [_, _, _, var address, var next, .. var rest] when AddressText.ParseStored(address) is not null =>
            AddressText.ParseStored(next) is not null ? MistakeInMethod(rest.FirstOrDefault(""))
                : $"the address {Shown(address)} has no mask; add one, such as /{(address.Contains(':') ? 128 : 32)} for one host",
        [_, _, _, var address, _, ..] when address.Contains('/') && address[0] != '@' && !IsNetwork(address) =>
            $"{Shown(address)} is not a network; write an address and a prefix length, such as 10.0.1.0/24",
        [_, _, _, _, var method, ..] => MistakeInMethod(method),
        _ => "a field is missing; write TYPE DATABASE USER ADDRESS METHOD",
    };

    private static string? MistakeInMethod(string method) => s_methods.Contains(method) ? null
        : $"{Shown(method)} is not an authentication method; write one such as scram-sha-256";

    private static bool IsNetwork(string text) => text.Split('/') is [var address, var length]
        && AddressText.ParseStored(address) is { } parsed && AddressText.ParsePrefixLength(length, parsed) is not null;

    private static string Shown(string field) => $"'{SafeText.Of(field.Split('=')[0])}'";

    [GeneratedRegex(@"\\\r?\n")]
    private static partial Regex Continuation();

    // A list continues after a comma, even if a space follows.
    [GeneratedRegex("""#.*|(?:"[^"]*"|,\s*|[^\s"#,])+""")]
    private static partial Regex Field();
}
