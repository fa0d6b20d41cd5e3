namespace Ha.Hocon;

/// <summary>Reads values whose type is not known.</summary>
public static class HoconConversions
{
    /// <summary>Returns the value at a path of keys; null if there is none.</summary>
    public static HoconValue? Find(this HoconValue? root, params ReadOnlySpan<string> path)
    {
        var value = root;
        foreach (var name in path)
        {
            value = (value as HoconObject)?.Get(name);
        }

        return value;
    }

    /// <summary>Returns a string, number or boolean as a string; null for null, lists and objects.</summary>
    public static string? AsText(this HoconValue? value) =>
        value is HoconScalar { IsNull: false } scalar ? scalar.Text : null;
}
