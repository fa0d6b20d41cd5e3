using System.Buffers.Text;
using System.Globalization;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Redis;

/// <summary>Encodes commands and decodes replies in RESP2, the default wire protocol of all Redis and Valkey
/// versions.</summary>
public static class RespCodec
{
    /// <summary>The maximum size of a reply, in bytes.</summary>
    public const int MaxBytes = 64 << 20;

    private const int MaxDepth = 8;
    private const int MaxItems = 1 << 20;

    /// <summary>Encodes a command and its arguments.</summary>
    public static byte[] Encode(params IReadOnlyList<string> words)
    {
        using var bytes = new MemoryStream();
        void Line(char kind, int number) => bytes.Write(Encoding.ASCII.GetBytes(string.Create(
            CultureInfo.InvariantCulture, $"{kind}{number}\r\n")));
        Line('*', words.Count);
        foreach (var word in words.Select(Encoding.UTF8.GetBytes))
        {
            Line('$', word.Length);
            bytes.Write(word);
            bytes.Write("\r\n"u8);
        }

        return bytes.ToArray();
    }

    /// <summary>Decodes one reply from the start of untrusted input.</summary>
    /// <param name="bytes">The bytes received so far.</param>
    /// <param name="reply">The reply; null if more bytes are needed.</param>
    /// <param name="used">The length of the reply in bytes.</param>
    /// <returns>False if the input is malformed. Never throws.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, out RespReply? reply, out int used)
    {
        used = 0;
        return TryDecode(bytes, ref used, 0, out reply);
    }

    private static bool TryDecode(ReadOnlySpan<byte> bytes, ref int at, int depth, out RespReply? reply)
    {
        reply = null;
        var rest = bytes[at..];
        var length = rest.IndexOf("\r\n"u8);
        if (length < 0 || depth > MaxDepth)
        {
            return depth <= MaxDepth && rest.Length <= MaxBytes;
        }

        if (length == 0)
        {
            return false;
        }

        var kind = (char)rest[0];
        var line = rest[1..length];
        at += length + 2;
        if (kind is '+' or '-')
        {
            var text = Encoding.UTF8.GetString(line);
            reply = kind == '+' ? new RespReply.Text(text) : new RespReply.Error(text);
            return true;
        }

        if (!Utf8Parser.TryParse(line, out long number, out var digits) || digits != line.Length)
        {
            return false;
        }

        switch (kind)
        {
            case ':':
                reply = new RespReply.Number(number);
                return true;
            case '$' or '*' when number == -1:
                reply = new RespReply.None();
                return true;
            case '$' when number is >= 0 and <= MaxBytes:
                return TryText(bytes, ref at, (int)number, out reply);
            case '*' when number is >= 0 and <= MaxItems:
                return TryItems(bytes, ref at, (int)number, depth, out reply);
            default:
                return false;
        }
    }

    private static bool TryText(ReadOnlySpan<byte> bytes, ref int at, int length, out RespReply? reply)
    {
        reply = null;
        if (bytes.Length < at + length + 2)
        {
            return true;
        }

        reply = new RespReply.Text(Encoding.UTF8.GetString(bytes.Slice(at, length)));
        at += length + 2;
        return bytes[at - 2] == '\r' && bytes[at - 1] == '\n';
    }

    private static bool TryItems(ReadOnlySpan<byte> bytes, ref int at, int count, int depth, out RespReply? reply)
    {
        reply = null;
        var items = new List<RespReply>();
        while (items.Count < count)
        {
            if (!TryDecode(bytes, ref at, depth + 1, out var item))
            {
                return false;
            }

            if (item is null)
            {
                return true;
            }

            items.Add(item);
        }

        reply = new RespReply.Items(items.ToValueList());
        return true;
    }
}
