using System.Text;
using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Computes parameter digests: the MD5 of the parameters in XML form, sorted by name. The digests detect
/// changes and have no security purpose.</summary>
internal static class ParameterDigests
{
    // Every plan needs the same digests, so they are cached. The cache is cleared when it reaches this size.
    private const int MaxCached = 8192;

    [ThreadStatic]
    private static Dictionary<string, string>? t_cache;

    /// <summary>Returns the digest as 32 hex digits.</summary>
    public static string Of(IEnumerable<KeyValuePair<string, string>> parameters)
    {
        var text = new StringBuilder(" <parameters", 256);
        foreach (var (name, value) in Sorted(parameters))
        {
            text.Append(' ').Append(name).Append("=\"");
            Escape(text, value);
            text.Append('"');
        }

        return OfText(text.Append("/>\n").ToString());
    }

    private static string OfText(string text)
    {
        var remembered = t_cache ??= new Dictionary<string, string>(StringComparer.Ordinal);
        if (remembered.TryGetValue(text, out var known))
        {
            return known;
        }

        if (remembered.Count >= MaxCached)
        {
            remembered.Clear();
        }

        var digest = Md5Text.Of(text);
        remembered.Add(text, digest);
        return digest;
    }

    private static IEnumerable<KeyValuePair<string, string>> Sorted(
        IEnumerable<KeyValuePair<string, string>> parameters) =>
        parameters is SortedDictionary<string, string> { Comparer: var comparer } && comparer == StringComparer.Ordinal
            ? parameters
            : parameters.OrderBy(pair => pair.Key, StringComparer.Ordinal);

    /// <summary>Returns a fence device's parameters without passwords and without the settings that only the fencer
    /// reads.</summary>
    public static IEnumerable<KeyValuePair<string, string>> NonSecretParameters(
        IEnumerable<KeyValuePair<string, string>> parameters) =>
        parameters.Where(pair => !IsDeviceSetting(pair.Key) && pair.Key is not ("passwd" or "password"));

    public static bool IsDeviceSetting(string name) =>
        name.StartsWith("pcmk_", StringComparison.Ordinal) || name is "provides" or "stonith-timeout";

    private static void Escape(StringBuilder text, string value)
    {
        foreach (var character in value)
        {
            _ = character switch
            {
                '<' => text.Append("&lt;"),
                '>' => text.Append("&gt;"),
                '&' => text.Append("&amp;"),
                '"' => text.Append("&quot;"),
                '\n' => text.Append("&#10;"),
                '\t' => text.Append("&#9;"),
                '\r' => text.Append("&#13;"),
                _ => text.Append(character),
            };
        }
    }
}
