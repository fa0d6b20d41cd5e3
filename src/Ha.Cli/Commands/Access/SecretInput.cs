using Ha.Hocon;
using Ha.Resources.Secrets;

namespace Ha.Cli.Commands.Access;

/// <summary>Decodes a secret from a file or a pipe. Like a configuration file, it is UTF-8, or UTF-16 with a byte order
/// mark. Anything else is refused, because a guess would store another password.</summary>
internal static class SecretInput
{
    public const string Missing = "Standard input contains no secret. Run 'ha secret set NAME < FILE'.";

    private const string NotText = "The secret is not valid UTF-8 text. Convert the file, for example with 'iconv -f latin1 -t utf-8'.";

    // The longest secret in UTF-16, with a byte order mark and CRLF.
    private const int MaxBytes = 2 * (SecretStore.MaxBytes + 3);

    /// <summary>Returns the secret without its final line breaks, or null and an error message.</summary>
    public static (string? Secret, string Error) Read(Stream input)
    {
        var buffer = new byte[MaxBytes + 1];
        var length = input.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
        if (length > MaxBytes)
        {
            return (null, $"The input is too long. The value of a secret must be 1 to {SecretStore.MaxBytes} bytes long.");
        }

        // UTF-16 without a byte order mark is often valid UTF-8, but has NUL characters.
        var text = BomText.Of(buffer[..length]);
        return text.AsSpan().ContainsAny('\0', BomText.Invalid) ? (null, NotText)
            : text.TrimEnd('\n', '\r') is { Length: > 0 } secret ? (secret, "") : (null, Missing);
    }
}
