namespace Ha.InformationBase.Model;

/// <summary>The only parser for booleans in the CIB: cluster options, meta attributes and node attributes. It accepts
/// what Pacemaker accepts, in any case, because crm_attribute and cibadmin store values as they were typed.</summary>
public static class BooleanText
{
    /// <summary>Returns the value, or null if the text is missing or is not a boolean.</summary>
    public static bool? Parse(string? text) => text?.ToLowerInvariant() switch
    {
        "true" or "yes" or "on" or "y" or "1" => true,
        "false" or "no" or "off" or "n" or "0" => false,
        _ => null,
    };

    /// <summary>Returns the value, or <paramref name="otherwise"/> if the text is missing or is not a
    /// boolean.</summary>
    public static bool Parse(string? text, bool otherwise) => Parse(text) ?? otherwise;

    /// <summary>Returns true if the text is a boolean that means true.</summary>
    public static bool IsTrue(string? text) => Parse(text) == true;

    /// <summary>Returns true if the text is a boolean that means false.</summary>
    public static bool IsFalse(string? text) => Parse(text) == false;
}
