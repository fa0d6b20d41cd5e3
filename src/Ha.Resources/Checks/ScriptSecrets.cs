using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Secrets;

namespace Ha.Resources.Checks;

/// <summary>Puts this node's secrets into the arguments of a check's script.</summary>
internal static class ScriptSecrets
{
    // A starting daemon may need half of this time to fetch the secrets.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);

    /// <summary>Returns the command with its secrets, or an error that contains none.</summary>
    public static async Task<(string Error, IReadOnlyList<string> Command)> Resolve(
        IReadOnlyList<string> command, SecretStore secrets, CancellationToken cancel)
    {
        var references = CommandSecrets.ReferencesIn(command).ToValueMap(one => one, one => one);
        var (error, values) = await secrets.Resolve(references, s_timeout, cancel);
        if (error.Length > 0)
        {
            return (error, command);
        }

        return values.Values.Any(value => value.Contains('\0'))
            ? ("a secret contains a NUL character, so it cannot be an argument", command)
            : ("", CommandSecrets.Replace(command, reference => values[reference]));
    }
}
