namespace Ha.Hocon;

/// <summary>Decodes text files that may start with a byte order mark (BOM). Some editors, mainly on Windows, save files
/// as UTF-16 with a BOM.</summary>
public static class BomText
{
    /// <summary>Stands for bytes that are invalid in the file's encoding.</summary>
    public const char Invalid = '\ufffd';

    /// <summary>Decodes a file as its BOM says, and otherwise as UTF-8. The BOM is removed.</summary>
    public static string Of(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }
}
