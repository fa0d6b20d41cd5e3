namespace Ha.Vrrp.Capture;

/// <summary>Records which host was last seen holding an IP address or a virtual router's active role.</summary>
/// <param name="Owner">The host that claimed it last.</param>
/// <param name="At">The time of that claim.</param>
/// <param name="Former">The previous holder; empty for none.</param>
/// <param name="FormerAt">The time of the previous holder's last claim.</param>
/// <param name="Returns">How many times in quick succession the claim has flipped back to the previous holder.</param>
public sealed record Claim(string Owner, TimeSpan At, string Former, TimeSpan FormerAt, int Returns)
{
    /// <summary>True if two hosts appear to hold the address or role at the same time.</summary>
    public bool IsConflict => Returns >= ClaimMachine.ConflictThreshold;
}

/// <summary>How a captured packet changed the known holder of an IP address or active role (see
/// <see cref="Claim"/>).</summary>
public enum ClaimChange
{
    /// <summary>There is no change to report.</summary>
    None,

    /// <summary>The first holder was seen.</summary>
    First,

    /// <summary>A different host holds the address or role.</summary>
    Moved,

    /// <summary>Two hosts keep claiming the address or role in turn, so both hold it. Reported once per
    /// conflict.</summary>
    Fight,

    /// <summary>The conflict has ended: only one of the two hosts has been seen for a while.</summary>
    Settled,
}

/// <summary>Distinguishes a normal move of an address or role from a conflict in which two hosts hold it.</summary>
public static class ClaimMachine
{
    /// <summary>How often the address or role must flip back to its previous holder to count as a conflict. A single
    /// flip may be just a late packet from that holder.</summary>
    public const int ConflictThreshold = 2;

    /// <summary>Updates a claim with one observation.</summary>
    /// <param name="claim">The current claim; null if there is none yet.</param>
    /// <param name="owner">The host that was seen claiming it.</param>
    /// <param name="now">The time of the observation.</param>
    /// <param name="timeout">A host that has not been seen for this long no longer counts as a contender.</param>
    public static (Claim Next, ClaimChange News) Step(Claim? claim, string owner, TimeSpan now, TimeSpan timeout)
    {
        if (claim is null)
        {
            return (new Claim(owner, now, "", TimeSpan.Zero, 0), ClaimChange.First);
        }

        if (claim.Owner == owner)
        {
            var isOver = claim.IsConflict && now - claim.FormerAt > timeout;
            return (
                claim with { At = now, Returns = isOver ? 0 : claim.Returns },
                isOver ? ClaimChange.Settled : ClaimChange.None);
        }

        var returns = claim.Former == owner && now - claim.FormerAt <= timeout ? claim.Returns + 1 : 0;
        return (
            new Claim(owner, now, claim.Owner, claim.At, returns),
            returns < ConflictThreshold ? ClaimChange.Moved : returns == ConflictThreshold
                ? ClaimChange.Fight : ClaimChange.None);
    }
}
