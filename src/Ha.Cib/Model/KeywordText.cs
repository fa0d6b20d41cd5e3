namespace Ha.InformationBase.Model;

/// <summary>The only parser for a value that is one of several words.</summary>
public static class KeywordText
{
    /// <summary>Returns the word that the text is in any case, spelled as in the list; null if there is none.</summary>
    public static string? Parse(string? text, params IEnumerable<string> words) =>
        words.FirstOrDefault(word => word.Equals(text, StringComparison.OrdinalIgnoreCase));
}
