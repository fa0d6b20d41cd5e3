using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Dbus;

/// <summary>Encodes and decodes D-Bus messages. It writes little-endian, reads either byte order, and rejects messages
/// with file descriptors. Source: D-Bus specification 0.42, "Marshaling" and "Message protocol".</summary>
internal static partial class DbusCodec
{
    /// <summary>The number of leading bytes that are needed to determine a message's length.</summary>
    public const int PrefixBytes = 16;

    /// <summary>The maximum size of a received message. A unit's properties take about 30 KB.</summary>
    public const int MaxMessageBytes = 1024 * 1024;

    private const byte LittleEndian = (byte)'l';
    private const byte BigEndian = (byte)'B';
    private const byte Version = 1;

    /// <summary>The maximum nesting depth of values, including variants.</summary>
    private const int MaxDepth = 64;

    private static readonly UTF8Encoding s_utf8 = new(false, throwOnInvalidBytes: true);

    private enum Field : byte
    {
        Path = 1,
        Interface = 2,
        Member = 3,
        ErrorName = 4,
        ReplySerial = 5,
        Destination = 6,
        Sender = 7,
        Signature = 8,
        Descriptors = 9,
    }

    /// <summary>Computes a message's total length from its first bytes.</summary>
    /// <returns>False, with an error message, if the header is invalid or the message is too large.</returns>
    public static bool TryLength(ReadOnlySpan<byte> prefix, out int bytes, out string error)
    {
        bytes = 0;
        if (prefix.Length < PrefixBytes)
        {
            error = "the D-Bus message is too short";
            return false;
        }

        if (prefix[0] is not (LittleEndian or BigEndian) || prefix[3] != Version)
        {
            error = "the D-Bus message has an unknown byte order or protocol version";
            return false;
        }

        long body = UInt(prefix, 4, prefix[0]);
        long fields = UInt(prefix, 12, prefix[0]);
        var all = PrefixBytes + ((fields + 7) & ~7L) + body;
        error = all > MaxMessageBytes ? $"the D-Bus message has {all} bytes, more than the limit of {MaxMessageBytes}" : "";
        bytes = error.Length == 0 ? (int)all : 0;
        return error.Length == 0;
    }

    /// <summary>Decodes one complete message. For a signal named <paramref name="unread"/>, only the header is
    /// decoded.</summary>
    /// <returns>False, with an error message, if the message is invalid. Never throws.</returns>
    public static bool TryDecode(
        ReadOnlySpan<byte> bytes, out DbusMessage? message, out string error, string? unread = null)
    {
        message = null;
        if (!TryLength(bytes, out var length, out error))
        {
            return false;
        }

        if (length != bytes.Length)
        {
            error = $"the D-Bus message has {bytes.Length} bytes instead of {length}";
            return false;
        }

        var reader = new Reader(bytes, bytes[0], PrefixBytes - 4);
        var header = new DbusMessage { Kind = (DbusKind)bytes[1], Flags = bytes[2], Serial = UInt(bytes, 8, bytes[0]) };
        var signature = "";
        if (!reader.TryRead("a(yv)", 0, out var fields) || !TryHeader(fields, ref header, ref signature, out error))
        {
            error = reader.Error.Length > 0 ? reader.Error : error;
            return false;
        }

        if (!reader.TryAlign(8) || reader.At != bytes.Length - (int)UInt(bytes, 4, bytes[0]))
        {
            error = "the header of the D-Bus message does not end where the body begins";
            return false;
        }

        if (header.Kind == DbusKind.Signal && header.Member == unread)
        {
            message = header;
            return true;
        }

        var body = new List<DbusValue>();
        for (var rest = signature.AsSpan(); !rest.IsEmpty;)
        {
            var type = rest[..DbusSignature.FirstType(rest)];
            if (!reader.TryRead(type, 0, out var value))
            {
                error = reader.Error;
                return false;
            }

            body.Add(value!);
            rest = rest[type.Length..];
        }

        error = reader.At == bytes.Length ? MissingOf(header) : "unexpected bytes after the body of the D-Bus message";
        message = error.Length == 0 ? header with { Body = body.ToValueList() } : null;
        return error.Length == 0;
    }

    /// <summary>Serializes a message.</summary>
    public static byte[] Encode(DbusMessage message)
    {
        var body = new ArrayBufferWriter<byte>();
        foreach (var value in message.Body)
        {
            Write(body, value);
        }

        var fields = new List<DbusValue>();
        void Put(Field field, char type, string text)
        {
            if (text.Length > 0)
            {
                fields.Add(FieldOf(field, new DbusValue.Text(type, text)));
            }
        }

        Put(Field.Path, 'o', message.Path);
        Put(Field.Interface, 's', message.Interface);
        Put(Field.Member, 's', message.Member);
        Put(Field.ErrorName, 's', message.ErrorName);
        if (message.ReplySerial != 0)
        {
            fields.Add(FieldOf(Field.ReplySerial, DbusValue.Of(message.ReplySerial)));
        }

        Put(Field.Destination, 's', message.Destination);
        Put(Field.Sender, 's', message.Sender);
        Put(Field.Signature, 'g', string.Concat(message.Body.Select(value => value.Signature)));

        var all = new ArrayBufferWriter<byte>();
        all.Write((byte[])[LittleEndian, (byte)message.Kind, message.Flags, Version]);
        Write(all, DbusValue.Of((uint)body.WrittenCount));
        Write(all, DbusValue.Of(message.Serial));
        Write(all, new DbusValue.Array("(yv)", fields.ToValueList()));
        Align(all, 8);
        all.Write(body.WrittenSpan);
        return all.WrittenSpan.ToArray();
    }

    private static DbusValue.Structure FieldOf(Field field, DbusValue value) =>
        new([new DbusValue.Number('y', (byte)field), new DbusValue.Variant(value)]);

    private static bool TryHeader(DbusValue? fields, ref DbusMessage header, ref string signature, out string error)
    {
        foreach (var item in ((DbusValue.Array)fields!).Items)
        {
            var pair = (DbusValue.Structure)item;
            var code = (Field)((DbusValue.Number)pair.Fields[0]).Bits;
            switch (code, ((DbusValue.Variant)pair.Fields[1]).Content)
            {
                case (Field.Path, DbusValue.Text { Type: 'o' } text):
                    header = header with { Path = text.Value };
                    break;
                case (Field.Interface, DbusValue.Text { Type: 's' } text):
                    header = header with { Interface = text.Value };
                    break;
                case (Field.Member, DbusValue.Text { Type: 's' } text):
                    header = header with { Member = text.Value };
                    break;
                case (Field.ErrorName, DbusValue.Text { Type: 's' } text):
                    header = header with { ErrorName = text.Value };
                    break;
                case (Field.ReplySerial, DbusValue.Number { Type: 'u' } number):
                    header = header with { ReplySerial = (uint)number.Bits };
                    break;
                case (Field.Destination, DbusValue.Text { Type: 's' } text):
                    header = header with { Destination = text.Value };
                    break;
                case (Field.Sender, DbusValue.Text { Type: 's' } text):
                    header = header with { Sender = text.Value };
                    break;
                case (Field.Signature, DbusValue.Text { Type: 'g' } text):
                    signature = text.Value;
                    break;
                case ( > Field.Descriptors, _):
                    break;
                default:
                    error = $"D-Bus header field {(byte)code} has the wrong type or is unsupported";
                    return false;
            }
        }

        error = "";
        return true;
    }

    private static string MissingOf(DbusMessage message) => message switch
    {
        { Serial: 0 } => "the serial number of the D-Bus message is 0",
        { Kind: DbusKind.Call, Path: "" } or { Kind: DbusKind.Call, Member: "" } => "a D-Bus method call lacks its path or member",
        { Kind: DbusKind.Signal, Path: "" } or { Kind: DbusKind.Signal, Member: "" }
            or { Kind: DbusKind.Signal, Interface: "" } => "a D-Bus signal lacks its path, interface or member",
        { Kind: DbusKind.Answer, ReplySerial: 0 } or { Kind: DbusKind.Error, ReplySerial: 0 } => "a D-Bus reply lacks the serial number of its call",
        { Kind: DbusKind.Error, ErrorName: "" } => "a D-Bus error reply lacks the error name",
        { Kind: < DbusKind.Call or > DbusKind.Signal } => "unknown D-Bus message type",
        _ => "",
    };

    private static uint UInt(ReadOnlySpan<byte> bytes, int at, byte order) => order == BigEndian
        ? BinaryPrimitives.ReadUInt32BigEndian(bytes[at..])
        : BinaryPrimitives.ReadUInt32LittleEndian(bytes[at..]);

    // Alignment is computed from the start of the buffer. That is also correct for a body in its own buffer, because a
    // body starts at a multiple of 8 bytes.
    private static void Write(ArrayBufferWriter<byte> to, DbusValue value)
    {
        switch (value)
        {
            case DbusValue.Number number:
                var width = DbusSignature.WidthOf(number.Type);
                Align(to, width);
                Span<byte> bits = stackalloc byte[8];
                BinaryPrimitives.WriteUInt64LittleEndian(bits, number.Bits);
                to.Write<byte>(bits[..width]);
                break;
            case DbusValue.Text { Type: 'g' } signature:
                to.Write((byte[])[(byte)signature.Value.Length, .. s_utf8.GetBytes(signature.Value), 0]);
                break;
            case DbusValue.Text text:
                var bytes = s_utf8.GetBytes(text.Value);
                Write(to, DbusValue.Of((uint)bytes.Length));
                to.Write((byte[])[.. bytes, 0]);
                break;
            case DbusValue.Array array:
                WriteArray(to, array);
                break;
            case DbusValue.Structure structure:
                Align(to, 8);
                foreach (var field in structure.Fields)
                {
                    Write(to, field);
                }

                break;
            case DbusValue.Entry entry:
                Align(to, 8);
                Write(to, entry.Key);
                Write(to, entry.Content);
                break;
            case DbusValue.Variant variant:
                Write(to, new DbusValue.Text('g', variant.Content.Signature));
                Write(to, variant.Content);
                break;
        }
    }

    // An array's length is written before the padding that aligns its first element, and does not include that padding.
    private static void WriteArray(ArrayBufferWriter<byte> to, DbusValue.Array array)
    {
        var alignment = DbusSignature.AlignmentOf(array.ElementType[0]);
        Align(to, 4);
        var content = new ArrayBufferWriter<byte>();
        var start = (to.WrittenCount + 4 + alignment - 1) / alignment * alignment;
        content.Write(new byte[start % 8]);
        foreach (var item in array.Items)
        {
            Write(content, item);
        }

        var bytes = content.WrittenSpan[(start % 8)..];
        Write(to, DbusValue.Of((uint)bytes.Length));
        Align(to, alignment);
        to.Write(bytes);
    }

    private static void Align(ArrayBufferWriter<byte> to, int alignment)
    {
        while (to.WrittenCount % alignment != 0)
        {
            to.Write((byte[])[0]);
        }
    }
}
