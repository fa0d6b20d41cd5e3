using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Dbus;

/// <summary>The type of a D-Bus message.</summary>
internal enum DbusKind : byte
{
    /// <summary>A method call.</summary>
    Call = 1,

    /// <summary>A successful reply to a method call.</summary>
    Answer = 2,

    /// <summary>An error reply to a method call.</summary>
    Error = 3,

    /// <summary>A notification of an event.</summary>
    Signal = 4,
}

/// <summary>A decoded D-Bus method call, reply, error or signal: its header fields and its arguments.</summary>
internal sealed record DbusMessage
{
    public required DbusKind Kind { get; init; }

    /// <summary>The header flags: 1 is NO_REPLY_EXPECTED, 2 is NO_AUTO_START, and 4 is
    /// ALLOW_INTERACTIVE_AUTHORIZATION.</summary>
    public byte Flags { get; init; }

    /// <summary>The serial number assigned by the sender, which is never 0.</summary>
    public required uint Serial { get; init; }

    /// <summary>The serial of the call that this message replies to; 0 if it is not a reply.</summary>
    public uint ReplySerial { get; init; }

    /// <summary>The object path; empty if absent.</summary>
    public string Path { get; init; } = "";

    /// <summary>The interface name; empty if absent.</summary>
    public string Interface { get; init; } = "";

    /// <summary>The method or signal name; empty if absent.</summary>
    public string Member { get; init; } = "";

    /// <summary>The error name of an error reply; otherwise empty.</summary>
    public string ErrorName { get; init; } = "";

    /// <summary>The recipient's bus name; empty if absent, as it may be on a direct connection.</summary>
    public string Destination { get; init; } = "";

    /// <summary>The sender's bus name, as set by the bus; empty if absent.</summary>
    public string Sender { get; init; } = "";

    /// <summary>The message's arguments.</summary>
    public ValueList<DbusValue> Body { get; init; }

    /// <summary>Returns the string argument at the given index, or null if it is absent or is not a string.</summary>
    public string? TextAt(int index) =>
        index < Body.Count && Body[index] is DbusValue.Text text ? text.Value : null;
}
