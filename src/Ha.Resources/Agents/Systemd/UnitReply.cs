namespace Ha.Resources.Agents.Systemd;

/// <summary>The outcome of a request to systemd.</summary>
/// <typeparam name="T">The type of the requested value.</typeparam>
internal closed record UnitReply<T>
{
    /// <summary>The request succeeded.</summary>
    public sealed record Answered(T Value) : UnitReply<T>;

    /// <summary>systemd returned an error.</summary>
    public sealed record Refused(string Name, string Text) : UnitReply<T>;

    /// <summary>No reply arrived, and the request should be retried.</summary>
    public sealed record Lost(string Reason) : UnitReply<T>;
}
