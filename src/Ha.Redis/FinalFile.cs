using System.Globalization;

namespace Ha.Redis;

/// <summary>The file that had a server's data at its last clean shutdown. Redis would load a truncated or an abandoned
/// file without a warning, and an append-only file does not record its offset.</summary>
/// <param name="Offset">The marker's offset at that shutdown, which shows whether this record is current.</param>
/// <param name="Kind">The kind of the file.</param>
/// <param name="Bytes">Its size. For an append-only directory, the size of all its files.</param>
/// <param name="Name">Its name in the data directory.</param>
internal sealed record FinalFile(ulong Offset, RedisFile Kind, long Bytes, string Name)
{
    /// <summary>The file that stores <see cref="Text"/>.</summary>
    public const string FileName = "ha-final";

    /// <summary>The record as one line, such as "4711 Aof 90210 appendonlydir". This is a stored format.</summary>
    public string Text => string.Create(CultureInfo.InvariantCulture, $"{Offset} {Kind} {Bytes} {Name}");

    /// <summary>Parses <see cref="Text"/>. Returns null if the text is invalid.</summary>
    public static FinalFile? Parse(string text) =>
        text.TrimEnd('\n').Split(' ', 4) is [var offsetText, var kindText, var bytesText, var name]
        && ulong.TryParse(offsetText, CultureInfo.InvariantCulture, out var offset)
        && Enum.TryParse<RedisFile>(kindText, out var kind)
        && long.TryParse(bytesText, CultureInfo.InvariantCulture, out var bytes)
            ? new FinalFile(offset, kind, bytes, name) : null;
}
