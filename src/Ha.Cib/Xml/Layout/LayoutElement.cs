using System.Text.Json.Serialization;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>How one XML element was written. The property names are a stored format.</summary>
/// <param name="Key">What identifies it among its siblings; see <see cref="LayoutMatching.KeyOf"/>.</param>
/// <param name="Place">The index of its generated counterpart among that element's siblings, or
/// <see cref="NoCounterpart"/>. It shows whether the configuration has been reordered since.</param>
/// <param name="Attributes">The attributes, in the written order.</param>
/// <param name="Children">The children, in the written order.</param>
internal sealed record LayoutElement(
    string Name, string Key, int Place, LayoutValue[] Attributes, LayoutElement[] Children)
{
    /// <summary>The place of an element that the configuration does not store, such as an empty set.</summary>
    public const int NoCounterpart = -1;

    public bool Has(string attribute) => Array.Exists(Attributes, one => one.Name == attribute);
}

/// <summary>How one XML attribute was written. Most have only a name, and show the configuration's value.</summary>
/// <param name="Written">An ID, or another spelling of <paramref name="Generated"/>, such as 1min for 60s.</param>
/// <param name="Generated">The configuration's value for which that spelling is valid; null for no value.</param>
internal sealed record LayoutValue(string Name, string? Written = null, string? Generated = null);

// Each level of XML takes two levels of JSON.
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, MaxDepth = 160,
    RespectRequiredConstructorParameters = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(LayoutElement))]
internal sealed partial class LayoutJson : JsonSerializerContext;
