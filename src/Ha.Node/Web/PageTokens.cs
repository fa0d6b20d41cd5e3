using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Cli;
using Ha.Node.Api;

namespace Ha.Node.Web;

/// <summary>Who may sign in to the page of this host. The file has a hash of each token, never the token.</summary>
/// <param name="path">The file.</param>
internal sealed class PageTokens(string path)
{
    /// <summary>How many there may be.</summary>
    public const int Most = 1000;

    // Those of Crockford: none is taken for another, on paper or by telephone.
    private const string Letters = "0123456789abcdefghjkmnpqrstvwxyz";
    private const int LettersOfGroup = 5;
    private const int Groups = 5;

    private readonly Lock _gate = new();
    private (DateTime WrittenAt, IReadOnlyList<PageToken> Tokens) _read = (DateTime.MinValue, []);

    /// <summary>The file in a node's state folder.</summary>
    public static PageTokens Of(string stateFolder) => new(Path.Combine(stateFolder, "page-tokens.json"));

    /// <summary>Makes a token: 125 random bits, in groups that people can type.</summary>
    public static string Make() => string.Join('-', Enumerable.Range(0, Groups).Select(_ => string.Concat(
        Enumerable.Range(0, LettersOfGroup).Select(_ => Letters[RandomNumberGenerator.GetInt32(Letters.Length)]))));

    /// <summary>A token as it was made, however it was typed; null where it cannot be one.</summary>
    public static string? Read(string typed)
    {
        var plain = typed.Where(letter => !char.IsWhiteSpace(letter) && letter != '-')
            .Select(char.ToLowerInvariant)
            .Select(letter => letter switch { 'o' => '0', 'i' or 'l' => '1', _ => letter })
            .ToArray();
        return plain.Length == LettersOfGroup * Groups && plain.All(Letters.Contains)
            ? string.Join('-', plain.Chunk(LettersOfGroup).Select(group => new string(group)))
            : null;
    }

    /// <summary>All of them, by name. The file is read again when it has changed.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public IReadOnlyList<PageToken> All()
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

    /// <summary>Whose token it is; null for nobody's, and for one whose time is over.</summary>
    public PageToken? Find(string typed, DateTimeOffset now) =>
        Read(typed) is { } token ? ByMark(MarkOf(token), now) : null;

    /// <summary>The same by what the file knows of it.</summary>
    public PageToken? ByMark(string mark, DateTimeOffset now) =>
        All().FirstOrDefault(token => token.Until > now && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(token.Hash), Encoding.UTF8.GetBytes(mark)));

    /// <summary>What the file knows of a token. It is as good as random, so that a plain hash cannot be undone.
    /// </summary>
    public static string MarkOf(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>Writes the file.</summary>
    /// <returns>Empty, or why it could not be written.</returns>
    public string Write(IEnumerable<PageToken> tokens) => PrivateFile.Write(
        path, JsonSerializer.SerializeToUtf8Bytes(
            tokens.OrderBy(token => token.Name, StringComparer.Ordinal).ToArray(), TokenJson.Default.PageTokenArray));

    private static PageToken[] Parse(byte[] bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, TokenJson.Default.PageTokenArray) ?? [];
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"the file of tokens is damaged ({e.Message}); remove it, and add them again", e);
        }
    }
}

/// <summary>One token.</summary>
/// <param name="Name">Whose it is.</param>
/// <param name="Role">What he may.</param>
/// <param name="Hash">What it is known by.</param>
/// <param name="Until">Until when it is good.</param>
internal sealed record PageToken(string Name, AccessRole Role, string Hash, DateTimeOffset Until);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true, UseStringEnumConverter = true)]
[JsonSerializable(typeof(PageToken[]))]
internal sealed partial class TokenJson : JsonSerializerContext;
