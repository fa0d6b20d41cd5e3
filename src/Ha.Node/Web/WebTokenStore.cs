using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Cli;
using Ha.Node.Api;

namespace Ha.Node.Web;

/// <summary>Stores the access tokens for this host's web UI. The file holds only a hash of each token.</summary>
/// <param name="path">The path of the token file.</param>
internal sealed class WebTokenStore(string path)
{
    /// <summary>The maximum number of tokens.</summary>
    public const int MaxTokens = 1000;

    // Crockford's Base32 alphabet, which omits characters that are easily confused.
    private const string Alphabet = "0123456789abcdefghjkmnpqrstvwxyz";
    private const int LettersOfGroup = 5;
    private const int Groups = 5;

    private readonly Lock _gate = new();
    private (DateTime WrittenAt, IReadOnlyList<WebToken> Tokens) _read = (DateTime.MinValue, []);

    /// <summary>Returns the store in a node's state directory.</summary>
    public static WebTokenStore Of(string stateDirectory) => new(Path.Combine(stateDirectory, "page-tokens.json"));

    /// <summary>Generates a token of 125 random bits, in dash-separated groups that are easy to type.</summary>
    public static string Generate() => string.Join('-', Enumerable.Range(0, Groups).Select(_ => string.Concat(
        Enumerable.Range(0, LettersOfGroup).Select(_ => Alphabet[RandomNumberGenerator.GetInt32(Alphabet.Length)]))));

    /// <summary>Returns the canonical form of a typed token, ignoring case, separators and look-alike characters; null
    /// if the text is not a well-formed token.</summary>
    public static string? Normalize(string typed)
    {
        var plain = typed.Where(letter => !char.IsWhiteSpace(letter) && letter != '-')
            .Select(char.ToLowerInvariant)
            .Select(letter => letter switch { 'o' => '0', 'i' or 'l' => '1', _ => letter })
            .ToArray();
        return plain.Length == LettersOfGroup * Groups && plain.All(Alphabet.Contains)
            ? string.Join('-', plain.Chunk(LettersOfGroup).Select(group => new string(group)))
            : null;
    }

    /// <summary>Returns all tokens, sorted by name. The file is reloaded if it has changed.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to the file is denied.</exception>
    public IReadOnlyList<WebToken> All()
    {
        lock (_gate)
        {
            var writtenAt = File.GetLastWriteTimeUtc(path);
            if (!File.Exists(path))
            {
                _read = (writtenAt, []);
            }
            else if (writtenAt != _read.WrittenAt)
            {
                _read = (writtenAt, Parse(File.ReadAllBytes(path)));
            }

            return _read.Tokens;
        }
    }

    /// <summary>Returns the entry for a typed token; null if the token is unknown or expired.</summary>
    public WebToken? Find(string typed, DateTimeOffset now) =>
        Normalize(typed) is { } token ? FindByHash(HashOf(token), now) : null;

    /// <summary>Returns the entry with the given hash; null if it is unknown or expired.</summary>
    public WebToken? FindByHash(string hash, DateTimeOffset now) =>
        All().FirstOrDefault(token => token.Until > now && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(token.Hash), Encoding.UTF8.GetBytes(hash)));

    /// <summary>Returns the SHA-256 hash that is stored for a token. Tokens are random, so no salt or key stretching is
    /// needed.</summary>
    public static string HashOf(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>Writes the token file.</summary>
    /// <returns>An error message; empty on success.</returns>
    public string Write(IEnumerable<WebToken> tokens) => PrivateFile.Write(
        path, JsonSerializer.SerializeToUtf8Bytes(
            tokens.OrderBy(token => token.Name, StringComparer.Ordinal).ToArray(), TokenJson.Default.WebTokenArray));

    private WebToken[] Parse(byte[] bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, TokenJson.Default.WebTokenArray) ?? [];
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"The file {path} is damaged. Rename or delete it, and create the tokens again with 'ha token add'.", e);
        }
    }
}

/// <summary>A stored access token for the web UI.</summary>
/// <param name="Name">The name of the token's holder.</param>
/// <param name="Role">The role that the token grants.</param>
/// <param name="Hash">The SHA-256 hash of the token.</param>
/// <param name="Until">The expiry time.</param>
internal sealed record WebToken(string Name, AccessRole Role, string Hash, DateTimeOffset Until);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true, UseStringEnumConverter = true)]
[JsonSerializable(typeof(WebToken[]))]
internal sealed partial class TokenJson : JsonSerializerContext;
