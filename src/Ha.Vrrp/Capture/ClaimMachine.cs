namespace Ha.Vrrp.Capture;

/// <summary>Who is seen to have something: an address, or the role of a virtual router.</summary>
/// <param name="Owner">Who showed it last.</param>
/// <param name="At">When.</param>
/// <param name="Former">Who did before; empty for nobody.</param>
/// <param name="FormerAt">When that one did last.</param>
/// <param name="Returns">How often it went back to the one before, without a rest.</param>
public sealed record Claim(string Owner, TimeSpan At, string Former, TimeSpan FormerAt, int Returns)
{
    /// <summary>Two have it at once.</summary>
    public bool IsFight => Returns >= ClaimMachine.ReturnsOfFight;
}

/// <summary>What a sighting says about a claim.</summary>
public enum ClaimNews
{
    /// <summary>What was known.</summary>
    None,

    /// <summary>The first sighting.</summary>
    First,

    /// <summary>Somebody else has it now.</summary>
    Moved,

    /// <summary>It goes to and fro: two believe that they have it. Said once.</summary>
    Fight,

    /// <summary>One of the two has been the only one for a while.</summary>
    Settled,
}

/// <summary>Tells a move from a fight.</summary>
public static class ClaimMachine
{
    /// <summary>One return can be the last word of somebody who had not heard yet.</summary>
    public const int ReturnsOfFight = 2;

    /// <summary>Somebody shows that it has the thing.</summary>
    /// <param name="claim">What was known; null for nothing.</param>
    /// <param name="owner">Who shows it.</param>
    /// <param name="now">When.</param>
    /// <param name="patience">Who was not seen for so long does not take part any more.</param>
    public static (Claim Next, ClaimNews News) Step(Claim? claim, string owner, TimeSpan now, TimeSpan patience)
    {
        if (claim is null)
        {
            return (new Claim(owner, now, "", TimeSpan.Zero, 0), ClaimNews.First);
        }

        if (claim.Owner == owner)
        {
            var isOver = claim.IsFight && now - claim.FormerAt > patience;
            return (
                claim with { At = now, Returns = isOver ? 0 : claim.Returns },
                isOver ? ClaimNews.Settled : ClaimNews.None);
        }

        var returns = claim.Former == owner && now - claim.FormerAt <= patience ? claim.Returns + 1 : 0;
        return (
            new Claim(owner, now, claim.Owner, claim.At, returns),
            returns < ReturnsOfFight ? ClaimNews.Moved : returns == ReturnsOfFight ? ClaimNews.Fight : ClaimNews.None);
    }
}
