using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.Web;

/// <summary>Keeps the web UI's tokens in the CIB, as one <see cref="WebTokenSet"/> for each user.</summary>
internal static class WebTokenRecords
{
    /// <summary>Returns the tokens that count on a node, given those in its files. A witness takes only the cluster's
    /// revocations, so that users have no reason to enter a cluster-wide token there.</summary>
    public static WebTokenSet ForNode(WebTokenSet local, Configuration configuration, string node)
    {
        var all = WebTokenSet.Merge([local, .. Read(configuration).Values]);
        return Witnesses.Contains(configuration, node)
            ? all with { Tokens = [.. all.Tokens.Where(token => !token.IsCopy)] } : all;
    }

    /// <summary>Returns the changes that merge a node's files into the records; none for a witness.</summary>
    public static IEnumerable<CibChange.SetProperty> Changes(
        WebTokenSet local, Configuration configuration, string node)
    {
        if (Witnesses.Contains(configuration, node))
        {
            yield break;
        }

        var stored = Read(configuration);
        var all = WebTokenSet.Merge([local, .. stored.Values]);
        var tokens = all.Tokens.ToLookup(token => token.Name, token => token with { IsCopy = true });
        var revocations = all.Revocations.ToLookup(one => one.Name);
        foreach (var name in NamesIn(all).Union(stored.Keys))
        {
            var wanted = new WebTokenSet([.. tokens[name]], [.. revocations[name]]);
            if (stored.TryGetValue(name, out var present) && present.IsSameAs(wanted))
            {
                continue;
            }

            var option = OptionOf(name);
            var seen = configuration.Property(option) ?? "";
            yield return NamesIn(wanted).Any()
                ? new CibChange.SetProperty(
                    option, JsonSerializer.Serialize(wanted, TokenRecordJson.Default.WebTokenSet),
                    wanted.Tokens.Count == 0 ? $"revoked the web UI tokens of {name}" : $"stored a web UI token for {name}",
                    seen)
                : new CibChange.SetProperty(option, null, "", seen);
        }
    }

    /// <summary>Returns the name of the cluster option for a user.</summary>
    public static string OptionOf(string name) => WebRecords.TokenPrefix + WebTokenStore.HashOf(name)[..16];

    private static IEnumerable<string> NamesIn(WebTokenSet set) =>
        set.Revocations.Select(one => one.Name).Union(set.Tokens.Select(token => token.Name));

    // Returns the readable records by user. One under another user's option is left out, as no change could remove it.
    private static Dictionary<string, WebTokenSet> Read(Configuration configuration)
    {
        var records = new Dictionary<string, WebTokenSet>(StringComparer.Ordinal);
        foreach (var pair in configuration.Properties
            .Where(set => set.Id.StartsWith(CibChange.LivePrefix, StringComparison.Ordinal))
            .SelectMany(set => set.Values))
        {
            if (WebRecords.HoldsTokens(pair.Name) && Parse(pair.Value) is { } stored
                && NamesIn(stored).ToList() is [var name] && OptionOf(name) == pair.Name)
            {
                records[name] = stored;
            }
        }

        return records;
    }

    private static WebTokenSet? Parse(string? text) =>
        JsonRecords.Parse(text, TokenRecordJson.Default.WebTokenSet) is { } set
        && set.Tokens.All(one => one is not null) && set.Revocations.All(one => one is not null) ? set : null;
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(WebTokenSet))]
internal sealed partial class TokenRecordJson : JsonSerializerContext;
