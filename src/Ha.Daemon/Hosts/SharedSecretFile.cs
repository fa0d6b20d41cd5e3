using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Api;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Hosts;

/// <summary>A cluster-wide secret. Of two versions, the one with the higher number wins, and then the one whose origin
/// sorts last.</summary>
/// <param name="Name">The secret's name.</param>
/// <param name="Value">The value; null if the secret was removed.</param>
/// <param name="Version">The time of the change in Unix milliseconds, and always above the previous version.</param>
/// <param name="Origin">The node on which the change was made.</param>
/// <param name="ReplacedAt">The latest version that also replaced the values set on single nodes; 0 if none.</param>
internal sealed record SharedSecret(string Name, string? Value, long Version, string Origin, long ReplacedAt)
{
    /// <summary>The hashes of the values that this node has installed under the name. Never sent to a peer.</summary>
    public string[]? Installed { get; init; }

    public bool IsNewerThan(SharedSecret? other) => other is null || Version > other.Version
        || (Version == other.Version && string.CompareOrdinal(Origin, other.Origin) > 0);

    /// <inheritdoc/>
    public override string ToString() => Name;
}

/// <summary>This node's copy of the cluster-wide secrets.</summary>
/// <remarks>Values are installed as ordinary files of the <see cref="SecretStore"/>, so an older release can use them.
/// A file whose content was not installed from here belongs to this node, and is kept. The record is written before
/// the file, so a crash between the two is repaired by the next <see cref="Merge"/>.</remarks>
internal sealed class SharedSecretFile(string stateDirectory)
{
    public const string FileName = "shared-secrets.json";

    /// <summary>The maximum number of names, including removed ones.</summary>
    public const int MaxSecrets = 500;

    private readonly Lock _gate = new();
    private readonly string _path = Path.Combine(stateDirectory, FileName);
    private readonly string _directory = Path.Combine(stateDirectory, "secrets");

    private SecretStore Store => new(_directory, null);

    public static byte[] Encode(IEnumerable<SharedSecret> secrets) => JsonSerializer.SerializeToUtf8Bytes(
        [.. secrets.Select(secret => secret with { Installed = null })], SharedSecretJson.Default.SharedSecretArray);

    /// <exception cref="JsonException">The data is damaged.</exception>
    public static SharedSecret[] Decode(byte[]? bytes) =>
        bytes is null ? [] : JsonSerializer.Deserialize(bytes, SharedSecretJson.Default.SharedSecretArray) ?? [];

    /// <summary>Returns the names in a saved copy of the file, or none if it is damaged.</summary>
    public static IEnumerable<string> NamesIn(byte[] bytes)
    {
        try
        {
            return Decode(bytes).Select(secret => secret.Name);
        }
        catch (JsonException)
        {
            return [];
        }
    }

    /// <exception cref="JsonException">The file is damaged.</exception>
    public SharedSecret[] All() => File.Exists(_path) ? Decode(File.ReadAllBytes(_path)) : [];

    public SharedSecret? Find(string name) => All().FirstOrDefault(secret => secret.Name == name);

    /// <summary>True if this node has its own value for the name.</summary>
    public bool IsLocal(string name) => HashOfFile(name) is { } hash && Find(name)?.Installed?.Contains(hash) != true;

    /// <summary>Stores the newer ones of the given secrets, and installs all values that are missing.</summary>
    /// <returns>True if a secret was newer.</returns>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public bool Merge(IEnumerable<SharedSecret> offered)
    {
        lock (_gate)
        {
            var all = All().ToDictionary(secret => secret.Name, StringComparer.Ordinal);
            var newer = offered.Where(secret => SecretStore.Validate(secret.Name, secret.Value ?? "-").Length == 0
                && secret.IsNewerThan(all.GetValueOrDefault(secret.Name))).ToList();
            foreach (var secret in newer)
            {
                var before = all.GetValueOrDefault(secret.Name);
                if (secret.ReplacedAt > (before?.ReplacedAt ?? 0) && IsLocal(secret.Name))
                {
                    File.Move(
                        Path.Combine(_directory, secret.Name),
                        Path.Combine(_directory, $".{secret.Name}.replaced-{secret.Version}"), overwrite: true);
                }

                all[secret.Name] = secret with { Installed = before?.Installed };
            }

            foreach (var name in all.Keys.ToList())
            {
                Install(all, name);
            }

            Save(all.Values);
            return newer.Count > 0;
        }
    }

    /// <summary>Removes the secrets of which another node has the same or a later version. Local values stay.</summary>
    public void Drop(SharedSecret[] elsewhere)
    {
        lock (_gate)
        {
            var all = All().ToLookup(own => elsewhere.Any(other => other.Name == own.Name && !own.IsNewerThan(other)));
            foreach (var secret in all[true].Where(one => HashOfFile(one.Name) is not null && !IsLocal(one.Name)))
            {
                if (Store.Delete(secret.Name) is { Length: > 0 } error)
                {
                    throw new IOException(error);
                }
            }

            Save(all[false]);
        }
    }

    /// <summary>Sets or removes this node's own value. After a removal, the cluster-wide value applies again.</summary>
    /// <returns>An error message; empty on success.</returns>
    public string SetLocal(string name, string? value)
    {
        lock (_gate)
        {
            var error = value is null ? Store.Delete(name) : Store.Save(name, value);
            if (error.Length == 0 && Find(name) is not null)
            {
                Save(All().Select(secret => secret.Name == name ? secret with { Installed = null } : secret));
                Merge([]);
            }

            return error;
        }
    }

    /// <summary>True if this node's file for the name has exactly this value.</summary>
    public bool Has(string name, string? value) => HashOfFile(name) == HashOf(value);

    private static string? HashOf(string? value) =>
        value is null ? null : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)));

    private string? HashOfFile(string name) => Path.Combine(_directory, name) is var path && File.Exists(path)
        ? Convert.ToHexStringLower(SHA256.HashData(File.ReadAllBytes(path))) : null;

    private void Install(Dictionary<string, SharedSecret> all, string name)
    {
        var secret = all[name];
        var (present, wanted) = (HashOfFile(name), HashOf(secret.Value));
        if (present == wanted || (present is not null && secret.Installed?.Contains(present) != true))
        {
            return;
        }

        all[name] = secret with { Installed = [.. new[] { present, wanted }.OfType<string>()] };
        Save(all.Values);
        var error = secret.Value is null ? Store.Delete(name) : Store.Save(name, secret.Value);
        all[name] = error.Length > 0 ? throw new IOException(error)
            : secret with { Installed = wanted is null ? null : [wanted] };
    }

    private void Save(IEnumerable<SharedSecret> secrets)
    {
        SharedSecret[] sorted = [.. secrets.OrderBy(secret => secret.Name, StringComparer.Ordinal)];
        var bytes = JsonSerializer.SerializeToUtf8Bytes(sorted, SharedSecretJson.Default.SharedSecretArray);
        var isSaved = File.Exists(_path) ? File.ReadAllBytes(_path).AsSpan().SequenceEqual(bytes) : sorted.Length == 0;
        if (!isSaved && PrivateFile.Write(_path, bytes) is { Length: > 0 } error)
        {
            throw new IOException(error);
        }
    }
}

/// <summary>The JSON form of shared secrets, on disk and between nodes.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(SharedSecret[]))]
internal sealed partial class SharedSecretJson : JsonSerializerContext;
