using Ha.InformationBase.Model;

namespace Ha.Api.Views;

/// <summary>Formats a location in the configuration as file:line:column, preceded by the element ID for XML. The result
/// is empty if there is no source location.</summary>
internal static class SourceText
{
    public static string Of(Origin origin) => origin.ElementId is { Length: > 0 } id
        ? $"{id}, {origin}"
        : origin.ToString();
}
