using Ha.Hocon;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Converts the parameters <c>settings</c> and <c>hba</c> of ha:postgresql from an object or a list to the
/// lines of text that the agent reads.</summary>
internal static class PostgresForms
{
    /// <summary>Returns the parameter as text, or unchanged if it has no such form.</summary>
    public static HoconField AsText(HoconField parameter)
    {
        List<string?>? lines = (parameter.Name, parameter.Value) switch
        {
            ("settings" or "hba", HoconArray list) => [.. list.Items.Select(item => (item as HoconScalar)?.Text)],
            ("settings", HoconObject body) => [.. LinesOf("", body)],
            _ => null,
        };
        return lines is null || lines.Contains(null)
            ? parameter : parameter with { Value = HoconWriter.Text(string.Join('\n', lines)) };
    }

    // The dot in a name such as auto_explain.log_analyze has made a nested object.
    private static IEnumerable<string?> LinesOf(string prefix, HoconObject body) =>
        body.Fields.SelectMany(field => field.Value switch
        {
            HoconObject inner => LinesOf($"{prefix}{field.Name}.", inner),
            HoconScalar { IsNull: true } => [],
            HoconScalar value => [LineOf(prefix + field.Name, value.Text)],
            HoconArray list when list.Items.All(item => item is HoconScalar) =>
                [LineOf(prefix + field.Name, string.Join(", ", list.Items.Select(item => item.AsText())))],
            _ => [null],
        });

    private static string? LineOf(string name, string value) => (name + value).Contains('\n') ? null
        : value is ['\'', .., '\''] ? $"{name} = {value}"
        : $"{name} = '{value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "''", StringComparison.Ordinal)}'";
}
