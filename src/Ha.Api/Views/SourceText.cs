using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Formats a location in the configuration as file:line:column. For XML input, the element's ID comes first.
/// The result is empty if the location is unknown.</summary>
internal static class SourceText
{
    public static string Of(Origin origin) => origin.ElementId is { Length: > 0 } id
        ? $"{id}, {origin}"
        : origin.ToString();
}
