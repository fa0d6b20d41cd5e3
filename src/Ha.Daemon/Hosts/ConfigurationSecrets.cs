using System.Security.Cryptography;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Hosts;

/// <summary>Creates the cluster-wide secrets of a new configuration: its <see cref="PlainSecrets"/> and its
/// <see cref="GeneratedPasswords"/>.</summary>
/// <param name="store">This node's secrets.</param>
/// <param name="share">Stores values by name on all connected nodes, and returns an error or an empty string.</param>
internal sealed class ConfigurationSecrets(
    SecretStore store, Func<Dictionary<string, string>, CancellationToken, Task<string>> share)
{
    // MySQL accepts no longer replication password.
    private const int PasswordLength = 32;

    /// <summary>Returns the value that a secret had in an earlier cluster of this host; null if it had none. The
    /// servers still expect that password.</summary>
    public Func<string, string?> Earlier { get; init; } = static _ => null;

    /// <summary>Returns the change with references for the passwords that are stored already.</summary>
    public CibChange WithStored(Configuration present, CibChange change) =>
        change is CibChange.SetConfiguration set ? PlainSecrets.WithStored(present, set, store.ValueOf) : change;

    /// <summary>Returns the configuration that hosts can inspect before its secrets exist.</summary>
    public Configuration Inspectable(Configuration present, Configuration next) =>
        GeneratedPasswords.Without(next, ToGenerate(present, next));

    /// <summary>Creates the secrets, and returns the change that refers to them, or an error.</summary>
    /// <remarks>Each password gets a new name. The change then restarts what uses it, as a new value in the file
    /// would, and a rollback still finds the old one.</remarks>
    public async Task<(CibChange Change, string Error)> Create(
        Configuration present, CibChange.SetConfiguration change, CancellationToken cancel)
    {
        var names = PlainSecrets.NewIn(present, change.Configuration).DistinctBy(one => one.Pair.Value)
            .Select(one => (Name: NameOf(one), Value: one.Pair.Value!))
            .ToDictionary(one => one.Value, one => one.Name, StringComparer.Ordinal);
        var values = ToGenerate(present, change.Configuration)
            .Select(name =>
                (name, Earlier(name) ?? RandomNumberGenerator.GetHexString(PasswordLength, lowercase: true)))
            .Concat(names.Select(one => (one.Value, one.Key))).ToDictionary(StringComparer.Ordinal);
        var error = values.Count == 0 ? "" : await share(values, cancel);
        return (PlainSecrets.Replaced(present, change, one => $"secret://{names[one.Pair.Value!]}"), error);
    }

    private static string NameOf(PlainSecret one)
    {
        var words = $"{one.Owner}.{one.Pair.Name}".Where(letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_');
        return $"auto.{string.Concat(words.Take(100))}.{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
    }

    // A resource that is added again keeps its secret, because its servers may still have the user.
    private List<string> ToGenerate(Configuration present, Configuration next) =>
        [.. GeneratedPasswords.NamesIn(next).Except(GeneratedPasswords.NamesIn(present)).Except(store.Names())];
}
