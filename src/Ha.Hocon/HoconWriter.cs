using System.Text;

namespace Ha.Hocon;

/// <summary>Creates HOCON values in code and formats them as text that parses back to the same values.</summary>
public static class HoconWriter
{
    private const int MaxColumns = 120;

    private static readonly Position s_nowhere = new("", 0, 0);

    /// <summary>Creates a string value, which is quoted on output only if necessary.</summary>
    public static HoconValue Text(string text) => new HoconScalar(s_nowhere, text, isQuoted: !IsPlain(text));

    /// <summary>Creates the HOCON literal null, as opposed to the string "null".</summary>
    public static HoconValue Null() => new HoconScalar(s_nowhere, "null", isQuoted: false);

    /// <summary>Creates a HOCON list with the given items, in order.</summary>
    public static HoconValue List(IEnumerable<HoconValue> items) => new HoconArray(s_nowhere, [.. items]);

    /// <summary>Creates an object. If two fields have the same name, the first is kept.</summary>
    public static HoconObject Object(IEnumerable<(string Name, HoconValue Value)> fields) =>
        new(s_nowhere, [.. fields.DistinctBy(field => field.Name)
            .Select(field => new HoconField(field.Name, field.Value, s_nowhere, []))]);

    /// <summary>Formats a document with one field on each line and two-space indentation. Small objects of scalars stay
    /// on one line, and so does a list unless it has objects and is too long.</summary>
    public static string Document(HoconObject root)
    {
        var text = new StringBuilder();
        Fields(text, root, 0);
        return text.ToString();
    }

    /// <summary>Formats a value on a single line.</summary>
    public static string Line(HoconValue value) => value switch
    {
        HoconScalar scalar => scalar.IsQuoted ? HoconStrings.QuotedForm(scalar.Text) : scalar.Text,
        HoconArray array => $"[{string.Join(", ", array.Items.Select(Line))}]",
        HoconObject { Fields.Count: 0 } => "{}",
        HoconObject body => $"{{ {string.Join(", ", body.Fields.Select(LineOf))} }}",
        _ => "",
    };

    /// <summary>Formats a key, quoting it if necessary.</summary>
    public static string Key(string name)
    {
        var isPlain = name.Length > 0 && name != "include"
            && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_');
        return isPlain ? name : HoconStrings.QuotedForm(name);
    }

    private static string LineOf(HoconField field) =>
        $"{Key(field.Name)}{(field.Value is HoconObject ? " " : " = ")}{Line(field.Value)}";

    private static void Fields(StringBuilder text, HoconObject body, int depth)
    {
        foreach (var field in body.Fields)
        {
            text.Append(' ', depth * 2).Append(Key(field.Name));
            if (field.Value is HoconArray list && list.Items.Any(item => item is HoconObject)
                && (depth * 2) + LineOf(field).Length > MaxColumns)
            {
                text.Append(" = [\n");
                Items(text, list, depth + 1);
                text.Append(' ', depth * 2).Append("]\n");
            }
            else if (field.Value is not HoconObject { Fields.Count: > 0 } inner)
            {
                text.Append(field.Value is HoconObject ? " " : " = ").Append(Line(field.Value)).Append('\n');
            }
            else if (inner.Fields.All(one => one.Value is HoconScalar) && inner.Fields.Count <= 3)
            {
                text.Append(' ').Append(Line(inner)).Append('\n');
            }
            else
            {
                text.Append(" {\n");
                Fields(text, inner, depth + 1);
                text.Append(' ', depth * 2).Append("}\n");
            }
        }
    }

    private static void Items(StringBuilder text, HoconArray list, int depth)
    {
        foreach (var item in list.Items)
        {
            text.Append(' ', depth * 2);
            if (item is HoconObject body && (depth * 2) + Line(item).Length > MaxColumns)
            {
                text.Append("{\n");
                Fields(text, body, depth + 1);
                text.Append(' ', depth * 2).Append("}\n");
            }
            else
            {
                text.Append(Line(item)).Append('\n');
            }
        }
    }

    private static bool IsPlain(string text) =>
        text.Length > 0 && text != "null" && !text.Contains("//", StringComparison.Ordinal)
        && text.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/' or '%');
}
