namespace Ha.Mariadb;

/// <summary>What a server says of itself.</summary>
/// <param name="Dialect">Which kind of server it is.</param>
/// <param name="IsReadOnly">It takes no writes of ordinary users.</param>
/// <param name="IsSealed">See <see cref="ServerDialect.Seal"/>.</param>
/// <param name="Logged">Where its own log ends.</param>
/// <param name="Applied">The last transaction that it applied of another server's.</param>
/// <param name="MayAcknowledge">It tells its primary what it has received.</param>
/// <param name="IsWaiting">Its commits wait for a replica.</param>
/// <param name="Source">Whom it follows; null for nobody.</param>
/// <param name="IsOurs">The agent started it, with all that its promise rests on.</param>
/// <param name="Sets">Its transactions one by one; null for MariaDB, which does not say that.</param>
internal sealed record MariadbLook(
    ServerDialect Dialect, bool IsReadOnly, bool IsSealed, string Logged, string Applied, bool MayAcknowledge,
    bool IsWaiting, SourceLook? Source, bool IsOurs, GtidLook? Sets)
{
    /// <summary>Nobody at all can write, and no commit is under way.</summary>
    public bool IsStill => IsSealed && Dialect.SealsAll;

    /// <summary>Number of the last transaction that it has, applied or not.</summary>
    public ulong Number => GtidText.NumberOf(GtidText.Both(GtidText.Both(Logged, Applied), Source?.Received ?? ""));
}

/// <summary>What a replica says of the server that it follows.</summary>
/// <param name="Host">Its address.</param>
/// <param name="Receiving">Yes, No, Connecting, ...</param>
/// <param name="Applying">Yes or No.</param>
/// <param name="Received">The last transaction that it has from there.</param>
/// <param name="ReceiveError">Why it does not receive: number and text; 0 for nothing.</param>
/// <param name="ApplyError">Why it does not apply.</param>
internal sealed record SourceLook(
    string Host, string Receiving, string Applying, string Received, (int Number, string Text) ReceiveError,
    (int Number, string Text) ApplyError)
{
    /// <summary>It receives and applies.</summary>
    public bool IsWell => Receiving == "Yes" && Applying == "Yes";

    /// <summary>The primary's log does not reach back to where this one ends, or ends elsewhere: by MariaDB's number
    /// for that, or MySQL's.</summary>
    public bool HasNoPosition => ReceiveError.Number is 1236 or 13114;
}
