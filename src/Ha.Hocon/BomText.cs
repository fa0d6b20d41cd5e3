using System.Text;

namespace Ha.Hocon;

/// <summary>Decodes text files that may start with a byte order mark (BOM). Some editors, mainly on Windows, save files
/// as UTF-16 with a BOM.</summary>
public static class BomText
{
    /// <summary>Decodes a file as UTF-16 if it has a UTF-16 BOM, and otherwise as UTF-8. The BOM is removed.</summary>
    public static string Of(byte[] bytes) => (Utf16(bytes) ?? Encoding.UTF8.GetString(bytes)).TrimStart('\ufeff');

    /// <summary>Decodes UTF-16 with a BOM; returns null for any other input.</summary>
    internal static string? Utf16(byte[] bytes) => bytes switch
    {
        [0xff, 0xfe, ..] => Encoding.Unicode.GetString(bytes),
        [0xfe, 0xff, ..] => Encoding.BigEndianUnicode.GetString(bytes),
        _ => null,
    };
}
