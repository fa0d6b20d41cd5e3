using System.Text.Unicode;
using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Dbus;

// The part of the codec that decodes values.
internal static partial class DbusCodec
{
    /// <summary>Decodes values sequentially, and records the first error.</summary>
    private ref struct Reader(ReadOnlySpan<byte> bytes, byte order, int at)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;

        public int At { get; private set; } = at;

        public string Error { get; private set; } = "";

        public bool TryAlign(int alignment)
        {
            while (At % alignment != 0)
            {
                if (At >= _bytes.Length || _bytes[At] != 0)
                {
                    return Refuse("padding in the D-Bus message is missing, or is not zero");
                }

                At++;
            }

            return true;
        }

        public bool TryRead(ReadOnlySpan<char> type, int depth, out DbusValue? value)
        {
            value = null;
            if (depth > MaxDepth)
            {
                return Refuse($"values in the D-Bus message are nested more than {MaxDepth} deep");
            }

            switch (type[0])
            {
                case 's' or 'o' or 'g':
                    return TryText(type[0], out value);
                case 'a':
                    return TryArray(type[1..], depth, out value);
                case 'v':
                    return TryVariant(depth, out value);
                case '(':
                    return TryFields(type[1..^1], depth, out var fields)
                        && (value = new DbusValue.Structure(fields.ToValueList())) is not null;
                case '{':
                    return TryFields(type[1..^1], depth, out var pair)
                        && (value = new DbusValue.Entry(pair[0], pair[1])) is not null;
                default:
                    return TryNumber(type[0], out value);
            }
        }

        private bool TryNumber(char type, out DbusValue? value)
        {
            value = null;
            var width = DbusSignature.WidthOf(type);
            if (!TryAlign(width) || !TryTake(width, out var bytes))
            {
                return false;
            }

            ulong bits = 0;
            for (var index = 0; index < width; index++)
            {
                bits |= (ulong)bytes[order == BigEndian ? width - 1 - index : index] << (8 * index);
            }

            if (type == 'b' && bits > 1)
            {
                return Refuse($"invalid boolean value {bits} in the D-Bus message");
            }

            value = new DbusValue.Number(type, bits);
            return true;
        }

        private bool TryText(char type, out DbusValue? value)
        {
            value = null;
            if (!TryNumber(type == 'g' ? 'y' : 'u', out var number))
            {
                return false;
            }

            var length = ((DbusValue.Number)number!).Bits;
            if (length >= (ulong)_bytes.Length || !TryTake((int)length + 1, out var bytes))
            {
                return Refuse("a string extends past the end of the D-Bus message");
            }

            if (bytes[..^1].Contains((byte)0) || bytes[^1] != 0 || !System.Text.Unicode.Utf8.IsValid(bytes))
            {
                return Refuse("a string in the D-Bus message is not valid UTF-8 or contains a NUL character");
            }

            var text = s_utf8.GetString(bytes[..^1]);
            if ((type == 'g' && !DbusSignature.IsValid(text)) || (type == 'o' && !text.StartsWith('/')))
            {
                return Refuse(type == 'g' ? "invalid signature in the D-Bus message" : "an object path in the D-Bus message does not begin with /");
            }

            value = new DbusValue.Text(type, text);
            return true;
        }

        private bool TryArray(ReadOnlySpan<char> element, int depth, out DbusValue? value)
        {
            value = null;
            if (!TryNumber('u', out var number) || !TryAlign(DbusSignature.AlignmentOf(element[0])))
            {
                return false;
            }

            var length = ((DbusValue.Number)number!).Bits;
            if (length > (ulong)(_bytes.Length - At))
            {
                return Refuse("an array extends past the end of the D-Bus message");
            }

            var end = At + (int)length;
            var items = new List<DbusValue>();
            while (At < end)
            {
                if (!TryRead(element, depth + 1, out var item))
                {
                    return false;
                }

                items.Add(item!);
            }

            if (At != end)
            {
                return Refuse("an array in the D-Bus message ends in the middle of an element");
            }

            value = new DbusValue.Array(element.ToString(), items.ToValueList());
            return true;
        }

        private bool TryVariant(int depth, out DbusValue? value)
        {
            value = null;
            if (!TryText('g', out var signature))
            {
                return false;
            }

            var type = ((DbusValue.Text)signature!).Value;
            if (type.Length == 0 || DbusSignature.FirstType(type) != type.Length)
            {
                return Refuse("a variant in the D-Bus message does not have exactly one type");
            }

            if (!TryRead(type, depth + 1, out var content))
            {
                return false;
            }

            value = new DbusValue.Variant(content!);
            return true;
        }

        private bool TryFields(ReadOnlySpan<char> types, int depth, out List<DbusValue> fields)
        {
            fields = [];
            if (!TryAlign(8))
            {
                return false;
            }

            while (!types.IsEmpty)
            {
                var type = types[..DbusSignature.FirstType(types)];
                if (!TryRead(type, depth + 1, out var field))
                {
                    return false;
                }

                fields.Add(field!);
                types = types[type.Length..];
            }

            return true;
        }

        private bool TryTake(int count, out ReadOnlySpan<byte> bytes)
        {
            bytes = default;
            if (count > _bytes.Length - At)
            {
                return Refuse("the D-Bus message is truncated");
            }

            bytes = _bytes.Slice(At, count);
            At += count;
            return true;
        }

        private bool Refuse(string error)
        {
            Error = Error.Length > 0 ? Error : error;
            return false;
        }
    }
}
