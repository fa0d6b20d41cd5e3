using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.Api;
using Ha.Daemon.Api;

namespace Ha.Daemon.Web;

/// <summary>Stores this node's copy of the web UI's tokens. The files hold only a hash of each token.</summary>
/// <param name="directory">The node's state directory.</param>
internal sealed class WebTokenStore(string directory)
{
    /// <summary>The file with the tokens, which older releases read too.</summary>
    private const string TokenFile = "page-tokens.json";

    /// <summary>Not part of a backup, because older releases reject an archive with an unknown file.</summary>
    private const string RevocationFile = "page-revocations.json";

    /// <summary>The maximum number of tokens.</summary>
    public const int MaxTokens = 1000;

    // Crockford's Base32 alphabet, which omits characters that are easily confused.
    private const string Alphabet = "0123456789abcdefghjkmnpqrstvwxyz";
    private const int LettersOfGroup = 5;
    private const int Groups = 5;

    private const int MaxLockAttempts = 100;
    private static readonly TimeSpan s_lockPause = TimeSpan.FromMilliseconds(50);

    /// <summary>Returns the store in a node's state directory.</summary>
    public static WebTokenStore Of(string stateDirectory) => new(stateDirectory);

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

    /// <summary>Returns the content of the files. After an interrupted write, it includes revoked tokens, which
    /// <see cref="WebTokenSet.Merge"/> removes.</summary>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Access to a file is denied.</exception>
    /// <exception cref="InvalidDataException">A file is damaged.</exception>
    public WebTokenSet Read() => new(
        Read(TokenFile, TokenJson.Default.WebTokenArray), Read(RevocationFile, TokenJson.Default.WebRevocationArray));

    /// <summary>Returns the SHA-256 hash that is stored for a token. Tokens are random, so no salt or key stretching is
    /// needed.</summary>
    public static string HashOf(string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    /// <summary>Merges a set into the files.</summary>
    /// <exception cref="IOException">A file cannot be written.</exception>
    public async Task Merge(WebTokenSet set)
    {
        Directory.CreateDirectory(directory);
        await using var held = await TakeLock();
        var all = WebTokenSet.Merge([Read(), set]);

        // The revocations come first. A token that is merely missing would return from the cluster.
        if (all.Revocations.Count > 0)
        {
            Write(RevocationFile, all.Revocations.ToArray(), TokenJson.Default.WebRevocationArray);
        }

        Write(TokenFile, all.Tokens.ToArray(), TokenJson.Default.WebTokenArray);
    }

    // Both the daemon and the commands write the files.
    private async Task<FileStream> TakeLock()
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return new FileStream(Path.Combine(directory, "page-tokens.lock"), new FileStreamOptions
                {
                    Mode = FileMode.OpenOrCreate,
                    Access = FileAccess.Write,
                    Share = FileShare.None,
                    UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
                });
            }
            catch (IOException) when (attempt < MaxLockAttempts)
            {
                await Task.Delay(s_lockPause, TimeProvider.System);
            }
        }
    }

    private void Write<T>(string file, T[] entries, JsonTypeInfo<T[]> type)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(entries, type);
        if (PrivateFile.Write(Path.Combine(directory, file), bytes) is { Length: > 0 } error)
        {
            throw new IOException(error);
        }
    }

    private T[] Read<T>(string file, JsonTypeInfo<T[]> type)
    {
        var path = Path.Combine(directory, file);
        try
        {
            var entries = File.Exists(path) ? JsonSerializer.Deserialize(File.ReadAllBytes(path), type) : null;
            return entries is null ? [] : Array.FindAll(entries, one => one is not null);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"The file {path} is damaged. Rename or delete it. The ha daemon then restores the cluster's tokens.", e);
        }
    }
}

/// <summary>A stored access token for the web UI.</summary>
/// <param name="Name">The name of the token's holder.</param>
/// <param name="Role">The role that the token grants.</param>
/// <param name="Hash">The SHA-256 hash of the token.</param>
/// <param name="Until">The expiry time.</param>
/// <param name="CreatedAtMs">The Unix time of the creation; 0 if an older release stored the token.</param>
/// <param name="IsCopy">True if the entry comes from the cluster, and not from a command on this node.</param>
internal sealed record WebToken(
    string Name, AccessRole Role, string Hash, DateTimeOffset Until, long CreatedAtMs = 0, bool IsCopy = false);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(WebRevocation[]))]
[JsonSerializable(typeof(WebToken[]))]
internal sealed partial class TokenJson : JsonSerializerContext;
