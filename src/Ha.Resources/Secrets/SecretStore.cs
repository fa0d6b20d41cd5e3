using System.Text;
using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Resources.Secrets;

/// <summary>This node's secrets. The configuration contains only references, which the node that needs a secret
/// resolves each time it is used. Secret values never appear in the cluster state, logs or reports.</summary>
/// <param name="directory">The directory for secret://NAME, normally /var/lib/ha/secrets.</param>
/// <param name="credentialDirectory">The directory for cred://NAME, which holds the systemd credentials of the daemon's
/// unit; null if there is none.</param>
public sealed partial class SecretStore(string directory, string? credentialDirectory)
{
    /// <summary>The maximum size of a secret, in bytes.</summary>
    public const int MaxBytes = 64 * 1024;

    private static readonly TimeSpan s_fetchTimeout = TimeSpan.FromSeconds(3);

    private const UnixFileMode ForOthers =
        UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.GroupWrite | UnixFileMode.OtherExecute;

    private const UnixFileMode DirectoryMode =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
    private const UnixFileMode FileMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The store in the default state directory, for processes that have no node settings.</summary>
    public static SecretStore OfHost { get; } =
        new("/var/lib/ha/secrets", Environment.GetEnvironmentVariable("CREDENTIALS_DIRECTORY"));

    /// <summary>Completes when a starting daemon has fetched the cluster's secrets from the other nodes. An operation
    /// waits for it briefly, because a probe that lacks a secret would ban the resource from this node.</summary>
    public Task Fetched { get; set; } = Task.CompletedTask;

    /// <summary>Returns why a name or value cannot be stored; empty if both are valid.</summary>
    public static string Validate(string name, string secret) => !SafeName().IsMatch(name)
        ? $"'{SafeText.Of(name)}' is not a valid secret name. Use letters, digits, dots, dashes and underscores. Start with a letter or digit, and use at most 128 characters."
        : secret.Length == 0 || Encoding.UTF8.GetByteCount(secret) > MaxBytes ? $"The value of a secret must be 1 to {MaxBytes} bytes long."
        : "";

    /// <summary>Replaces every secret reference in the parameters with its value.</summary>
    /// <returns>An error message that contains no secret, or empty on success.</returns>
    public string Resolve(ValueMap<string> parameters, out ValueMap<string> resolved)
    {
        resolved = parameters;
        if (!parameters.Any(pair => SecretChecks.IsReference(pair.Value)))
        {
            return "";
        }

        var values = new List<KeyValuePair<string, string>>();
        foreach (var (name, value) in parameters)
        {
            var secret = value;
            if (SecretChecks.IsReference(value) && Find(value, out secret) is { Length: > 0 } error)
            {
                return name == value ? error : $"parameter {name}: {error}";
            }

            values.Add(new KeyValuePair<string, string>(name, secret));
        }

        resolved = ValueMap<string>.Of(values);
        return "";
    }

    /// <summary>Resolves secret references on a separate thread and with a timeout, because a secret's file may be on a
    /// hung network mount.</summary>
    public async Task<(string Error, ValueMap<string> Resolved)> Resolve(
        ValueMap<string> parameters, TimeSpan limit, CancellationToken cancel)
    {
        if (!parameters.Any(pair => SecretChecks.IsReference(pair.Value)))
        {
            return ("", parameters);
        }

        await Fetched.WaitAsync(TimeSpan.FromTicks(Math.Min(limit.Ticks / 2, s_fetchTimeout.Ticks)), cancel)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var reading = Task.Factory.StartNew(
            () => (Resolve(parameters, out var resolved), resolved), CancellationToken.None,
            TaskCreationOptions.LongRunning, TaskScheduler.Default);
        try
        {
            return await reading.WaitAsync(limit, cancel);
        }
        catch (TimeoutException)
        {
            return ($"a secret could not be read within {limit.TotalSeconds:0.#} s; its file may be on an unresponsive network mount", parameters);
        }
    }

    /// <summary>Resolves one secret reference.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public string Find(string reference, out string secret)
    {
        secret = "";
        var (path, error) = PathOf(reference);
        if (error.Length > 0)
        {
            return error;
        }

        try
        {
            if (!StatWithTimeout.Try(path, () => File.Exists(path), out var isThere))
            {
                return $"{path} {StatWithTimeout.NoAnswer}";
            }

            if (!isThere)
            {
                return $"the secret referenced as {SafeText.Of(reference)} is not set on this node; {HintFor(reference, path)}";
            }

            if (RegularFile.Read(path, MaxBytes, out var file) is { Length: > 0 } refused)
            {
                return $"{path} {SafeText.Of(refused)}";
            }

            if ((file!.Mode & ForOthers) != 0)
            {
                return $"{path} is accessible to other users, so ha refuses to read the secret from it; run 'chmod 600 {path}'";
            }

            // Strip the trailing newline and the byte order mark that editors may add. They are not part of the secret.
            var text = BomText.Of(file.Bytes);
            secret = text.EndsWith('\n') ? text[..^1].TrimEnd('\r') : text;
            return secret.Length == 0 ? $"{path} is empty" : "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return $"{path} cannot be read: {SafeText.Of(e.Message)}";
        }
    }

    /// <summary>Returns the value of a reference; null if it cannot be read.</summary>
    public string? ValueOf(string reference) => Find(reference, out var secret).Length == 0 ? secret : null;

    /// <summary>Returns the names of the secrets stored on this node.</summary>
    public IReadOnlyList<string> Names() => Directory.Exists(directory)
        ? [.. Directory.EnumerateFiles(directory).Select(path => Path.GetFileName(path)!)
            .Where(name => !name.StartsWith('.')).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Stores a secret, atomically replacing any existing secret of that name.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public string Save(string name, string secret)
    {
        if (Validate(name, secret) is { Length: > 0 } invalid)
        {
            return invalid;
        }

        try
        {
            Directory.CreateDirectory(directory, DirectoryMode);
            var path = Path.Combine(directory, name);
            var next = Path.Combine(directory, $".{name}.new");
            File.Delete(next);
            using (var file = new FileStream(next, new FileStreamOptions
            {
                Mode = System.IO.FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = FileMode,
            }))
            {
                file.Write(Encoding.UTF8.GetBytes(secret));
                file.Flush(flushToDisk: true);
            }

            File.Move(next, path, overwrite: true);
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return SafeText.Of(e.Message);
        }
    }

    /// <summary>Deletes a secret.</summary>
    /// <returns>An error message if it does not exist or cannot be deleted, otherwise empty.</returns>
    public string Delete(string name)
    {
        var path = Path.Combine(directory, name);
        if (!SafeName().IsMatch(name) || !File.Exists(path))
        {
            return $"There is no secret {SafeText.Of(name)} on this node.";
        }

        try
        {
            File.Delete(path);
            return "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return SafeText.Of(e.Message);
        }
    }

    private (string Path, string Error) PathOf(string reference)
    {
        var at = reference.IndexOf("://", StringComparison.Ordinal);
        var (scheme, name) = (reference[..at], reference[(at + 3)..]);
        if (scheme == "file")
        {
            return name.StartsWith('/') && !name.Contains('\0', StringComparison.Ordinal)
                ? (name, "")
                : ("", $"{SafeText.Of(reference)} needs an absolute path, as in file:///path");
        }

        if (!SafeName().IsMatch(name))
        {
            return ("", $"{SafeText.Of(reference)} is not a valid secret name; use letters, digits, dots, dashes and underscores after ://, starting with a letter or digit (at most 128 characters, no further slash)");
        }

        return (scheme, credentialDirectory) switch
        {
            ("cred", { } credentials) => (Path.Combine(credentials, name), ""),
            ("cred", null) => ("", $"{SafeText.Of(reference)} needs a systemd credential, but ha.service has none; add LoadCredential={SafeText.Of(name)}:/path/to/secret-file to ha.service, then restart ha.service"),
            _ => (Path.Combine(directory, name), ""),
        };
    }

    private static string HintFor(string reference, string path) => reference.StartsWith("secret", StringComparison.Ordinal)
        ? $"run 'ha secret set {Path.GetFileName(path)}'"
        : $"{path} does not exist";

    [GeneratedRegex("^[A-Za-z0-9][A-Za-z0-9_.-]{0,127}$")]
    private static partial Regex SafeName();
}
