using Ha.Hocon;
using Ha.InformationBase.Checks;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Identifies secret parameters, masks their values, and warns about secrets in plain text. References
/// (secret://, file://, cred://) are stored as written and resolved by the node that uses them.</summary>
public static class SecretChecks
{
    private static readonly string[] s_references = ["secret://", "file://", "cred://"];

    /// <summary>True if the parameter's value is a secret and must never be displayed.</summary>
    public static bool IsSecret(string name) => SecretNames.IsSecret(name);

    /// <summary>Returns the value for display, with plain-text secrets masked.</summary>
    public static string Masked(string name, string value) =>
        IsSecret(name) && !IsReference(value) && value.Length > 0 ? "*****"
            : EmbeddedSecrets.Hidden(CommandSecrets.Masked(value));

    /// <summary>True if the value is a reference to a secret rather than the secret itself.</summary>
    public static bool IsReference(string value) =>
        s_references.Any(prefix => value.StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>True for a secret in plain text. A parameter such as ssl_key often holds only the path of a
    /// key.</summary>
    internal static bool IsPlain(string name, string value) => value.Length > 0 && IsSecret(name) && !IsReference(value)
        && !(name.EndsWith("key", StringComparison.OrdinalIgnoreCase) && value.StartsWith('/'));

    internal static void Warn(FileScope? parameters)
    {
        foreach (var item in parameters?.Fields ?? [])
        {
            if (item.Value is HoconScalar scalar && IsPlain(item.Name, scalar.Text))
            {
                parameters!.Diagnostics.PrivateWarning(
                    "HA2104", item.At, $"{parameters.Join(item.Name)} is a secret in plain text",
                    $"store the value with 'ha secret set NAME', and write {item.Name} = \"secret://NAME\" to refer to it");
            }
        }
    }
}
