using System.Buffers.Binary;
using System.Numerics;
using System.Text;

namespace Ha.InformationBase.Xml;

/// <summary>A bounded string interning cache, keyed by ASCII bytes. Values in the CIB status repeat often (node names,
/// digests, agents), so most need no new allocation. On a hash collision the new string replaces the old one.</summary>
internal sealed class AsciiPool
{
    private const int FirstSlots = 1024;
    private const int MaxSlots = 65_536;
    private const int MaxPooledBytes = 40;
    private const ulong Multiplier = 0x9E37_79B9_7F4A_7C15;

    private string[] _slots = new string[FirstSlots];
    private int _shift = ShiftFor(FirstSlots);
    private int _made;

    /// <summary>Creates a pool.</summary>
    /// <param name="known">The strings to preload.</param>
    public AsciiPool(ReadOnlySpan<string> known)
    {
        foreach (var text in known)
        {
            _slots[SlotOf(Encoding.ASCII.GetBytes(text))] = text;
        }
    }

    /// <summary>Returns the string for the given ASCII bytes, reusing a pooled instance if possible.</summary>
    public string Intern(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is 0 or > MaxPooledBytes)
        {
            return Encoding.ASCII.GetString(bytes);
        }

        var slot = SlotOf(bytes);
        if (_slots[slot] is { } known && Ascii.Equals(bytes, known))
        {
            return known;
        }

        if (++_made > _slots.Length / 2 && _slots.Length < MaxSlots)
        {
            Grow();
            slot = SlotOf(bytes);
        }

        return _slots[slot] = Encoding.ASCII.GetString(bytes);
    }

    private void Grow()
    {
        var before = _slots;
        _slots = new string[before.Length * 4];
        _shift = ShiftFor(_slots.Length);
        _made = 0;
        Span<byte> bytes = stackalloc byte[MaxPooledBytes];
        foreach (var text in before)
        {
            if (text is not null)
            {
                _made++;
                _slots[SlotOf(bytes[..Encoding.ASCII.GetBytes(text, bytes)])] = text;
            }
        }
    }

    private static int ShiftFor(int slots) => 64 - BitOperations.Log2((uint)slots);

    // A fast hash that is not collision-resistant. Deliberate collisions only cause extra string allocations.
    private int SlotOf(ReadOnlySpan<byte> bytes)
    {
        var hash = (ulong)bytes.Length * Multiplier;
        while (bytes.Length >= sizeof(ulong))
        {
            hash = (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes)) * Multiplier;
            hash ^= hash >> 29;
            bytes = bytes[sizeof(ulong)..];
        }

        foreach (var rest in bytes)
        {
            hash = (hash ^ rest) * Multiplier;
        }

        return (int)(hash >> _shift);
    }
}
