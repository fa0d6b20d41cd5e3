using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Health.Records;

/// <summary>The records of the web UI.</summary>
internal static class WebRecords
{
    /// <summary>The prefix of the cluster options with each user's tokens. The word "token" makes their values secrets,
    /// which older releases hide too.</summary>
    public const string TokenPrefix = JsonRecords.Prefix + "web-token-";

    /// <summary>The transient node attribute with the URL of a node's web UI.</summary>
    public const string UrlAttribute = "#web-url";

    /// <summary>True if a cluster option holds tokens.</summary>
    public static bool HoldsTokens(string option) => option.StartsWith(TokenPrefix, StringComparison.Ordinal);

    /// <summary>Returns the URL of a node's web UI, or null. A witness has none whatever it publishes, because it is
    /// not trusted with the token that a user would enter there.</summary>
    public static string? UrlOf(Cib cib, string node) =>
        cib.Status.Find(node)?.Attributes.FindFirst(UrlAttribute)?.Value is { } url
        && url.StartsWith("https://", StringComparison.Ordinal) && !Witnesses.Contains(cib.Configuration, node)
            ? url : null;
}
