using System.Text.Json;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>What ran on both nodes of a pair when they met again. It is a stored format.</summary>
/// <param name="Since">When the reporting node continued alone, in Unix seconds.</param>
/// <param name="Until">When its peer returned.</param>
/// <param name="Resources">The resources that were running, or promoted, on both nodes.</param>
public sealed record DoubleRun(long Since, long Until, string[] Resources)
{
    /// <summary>The name of the node attribute.</summary>
    public const string Attribute = "#double-run";

    /// <summary>Returns a node's report, or null if it has published none.</summary>
    public static DoubleRun? Of(NodeState node) =>
        JsonRecords.Parse(node.Attributes.FindFirst(Attribute)?.Value, RecordJson.Default.DoubleRun);

    /// <summary>Returns the value of the attribute.</summary>
    public string ToText() => JsonSerializer.Serialize(this, RecordJson.Default.DoubleRun);
}
