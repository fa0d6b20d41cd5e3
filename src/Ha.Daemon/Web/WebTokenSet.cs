using System.Security.Cryptography;
using System.Text;

namespace Ha.Daemon.Web;

/// <summary>Tokens and revocations, as a node's files or the cluster's records hold them.</summary>
/// <remarks>Sets can be merged in any order, so a node may change its own without a daemon or without quorum. A
/// revocation names a user and not a hash, so it also ends a token that only an offline node knows. The property names
/// are a stored format.</remarks>
internal sealed record WebTokenSet(IReadOnlyList<WebToken> Tokens, IReadOnlyList<WebRevocation> Revocations)
{
    /// <summary>The number of revocations that are kept. A node that misses more brings revoked tokens back.</summary>
    public const int MaxRevocations = 1000;

    /// <summary>Returns the union of the sets without the revoked tokens, in a fixed order.</summary>
    public static WebTokenSet Merge(IReadOnlyList<WebTokenSet> sets)
    {
        var revoked = sets.SelectMany(set => set.Revocations).GroupBy(one => one.Name)
            .ToDictionary(same => same.Key, same => same.Max(one => one.AtMs));
        var tokens = sets.SelectMany(set => set.Tokens)
            .Where(token => !revoked.TryGetValue(token.Name, out var at) || token.CreatedAtMs > at)
            .GroupBy(token => (token.Name, token.Hash, token.Role))
            .Select(same => same.OrderBy(one => one.CreatedAtMs).ThenBy(one => one.Until).Last() with
            {
                IsCopy = same.All(one => one.IsCopy),
            })
            .OrderBy(token => token.Name, StringComparer.Ordinal).ThenByDescending(token => token.Role)
            .ThenBy(token => token.Hash, StringComparer.Ordinal);
        var revocations = revoked.Select(pair => new WebRevocation(pair.Key, pair.Value))
            .OrderByDescending(one => one.AtMs).ThenBy(one => one.Name, StringComparer.Ordinal).Take(MaxRevocations);
        return new WebTokenSet([.. tokens], [.. revocations]);
    }

    /// <summary>Returns the set with a new token.</summary>
    public WebTokenSet Add(WebToken token, DateTimeOffset now) =>
        Merge([this, new WebTokenSet([token with { CreatedAtMs = NextTimeMs(now) }], [])]);

    /// <summary>Returns the set with all of a user's tokens revoked.</summary>
    public WebTokenSet Revoke(string name, DateTimeOffset now) =>
        Merge([this, new WebTokenSet([], [new WebRevocation(name, NextTimeMs(now))])]);

    /// <summary>Returns the unexpired entries with a hash.</summary>
    public IEnumerable<WebToken> Matching(string hash, DateTimeOffset now) =>
        Tokens.Where(token => token.Until > now && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(token.Hash), Encoding.UTF8.GetBytes(hash)));

    /// <summary>True if both sets have the same entries in the same order.</summary>
    public bool IsSameAs(WebTokenSet other) =>
        Tokens.SequenceEqual(other.Tokens) && Revocations.SequenceEqual(other.Revocations);

    // A change is later than every known one, even if this host's clock is behind.
    private long NextTimeMs(DateTimeOffset now) => Tokens.Select(token => token.CreatedAtMs + 1)
        .Concat(Revocations.Select(one => one.AtMs + 1)).Append(now.ToUnixTimeMilliseconds()).Max();
}

/// <summary>Ends the tokens of a user that were created up to a Unix time.</summary>
internal sealed record WebRevocation(string Name, long AtMs);
