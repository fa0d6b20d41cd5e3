using Ha.Hocon;
using Ha.InformationBase.Checks;

namespace Ha.InformationBase.Model;

/// <summary>The cluster option <c>third-parties</c>: the addresses that a node pings before a fence race.</summary>
public static class ThirdPartiesOption
{
    /// <summary>The name of the option, and the value with which no host is pinged.</summary>
    public const string Name = "third-parties", None = "none";

    /// <summary>The most addresses that a node pings at once.</summary>
    public const int MaxAddresses = 8;

    /// <summary>Returns the configured addresses, or null if each node finds its own.</summary>
    public static ValueList<string>? Of(Configuration configuration) =>
        WordsOf(configuration.Property(Name)) is [_, ..] words
            ? words.Select(word => EndpointText.Address(word)?.ToString()).OfType<string>().Take(MaxAddresses)
                .ToValueList()
            : (ValueList<string>?)null;

    /// <summary>Returns why a value cannot be used, or null if it can.</summary>
    public static string? ProblemOf(string? text) => WordsOf(text) switch
    {
        [var only] when only.Equals(None, StringComparison.OrdinalIgnoreCase) => null,
        { Length: > MaxAddresses } => $"{Name} has more than {MaxAddresses} addresses",
        var words when Array.Find(words, word => EndpointText.Address(word) is null) is { } wrong =>
            $"'{PlainText.Line(wrong)}' in {Name} is not the IP address of a host",
        _ => null,
    };

    private static string[] WordsOf(string? text) =>
        (text ?? "").Split([' ', ',', '\t', '\n', '\r'], StringSplitOptions.RemoveEmptyEntries);
}
