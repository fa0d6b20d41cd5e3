using Ha.InformationBase.Model;

namespace Ha.Resources.Linux.Dbus;

/// <summary>The outcome of a D-Bus method call.</summary>
internal closed record DbusReply
{
    /// <summary>The call succeeded, and returned these values.</summary>
    public sealed record Answered(ValueList<DbusValue> Body) : DbusReply
    {
        /// <summary>Returns the string at the given index of the reply, or null if it is absent or is not a
        /// string.</summary>
        public string? TextAt(int index) =>
            index < Body.Count && Body[index].Unwrap() is DbusValue.Text text ? text.Value : null;
    }

    /// <summary>The peer returned an error.</summary>
    /// <param name="Name">The error name, such as org.freedesktop.systemd1.NoSuchUnit.</param>
    /// <param name="Text">The error message, sanitized for printing.</param>
    public sealed record Refused(string Name, string Text) : DbusReply;

    /// <summary>The connection broke or the call timed out, so it may or may not have taken effect.</summary>
    public sealed record Lost(string Reason) : DbusReply;
}
