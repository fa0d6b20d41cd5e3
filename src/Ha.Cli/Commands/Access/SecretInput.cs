using System.Text;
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
        if (Decode(buffer.AsSpan(0, length)) is not { } text || text.Contains('\0', StringComparison.Ordinal))
        {
            return (null, NotText);
        }

        return text.TrimStart('\ufeff').TrimEnd('\n', '\r') is { Length: > 0 } secret ? (secret, "") : (null, Missing);
    }

    private static string? Decode(ReadOnlySpan<byte> bytes)
    {
        Encoding encoding = bytes is [0xff, 0xfe, ..] or [0xfe, 0xff, ..]
            ? new UnicodeEncoding(bigEndian: bytes[0] == 0xfe, byteOrderMark: false, throwOnInvalidBytes: true)
            : new UTF8Encoding(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
        try
        {
            return encoding.GetString(bytes);
        }
        catch (DecoderFallbackException)
        {
            return null;
        }
    }
}
