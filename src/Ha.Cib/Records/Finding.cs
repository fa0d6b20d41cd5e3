namespace Ha.InformationBase.Records;

/// <summary>A problem that a built-in agent has found on its node, and that is more than a warning. The agent still
/// publishes the text in its note.</summary>
/// <param name="Code">The code of the condition that it raises. A release ignores a code that it lacks.</param>
/// <param name="Text">The cause and the remedy, as a clause.</param>
public sealed record Finding(string Code, string Text)
{
    /// <summary>The transient node attribute is named with this and the resource's ID.</summary>
    public const string Prefix = "#finding-";

    /// <summary>A primary responds, but its commits do not complete.</summary>
    public const string WritesBlocked = "database-writes-blocked";

    /// <summary>A replica does not replicate, and is not merely starting or being repaired. The agent's warning
    /// reports that, so this raises no condition of its own.</summary>
    public const string NotReplicating = "database-not-replicating";

    /// <summary>Returns the attribute's value.</summary>
    public string Value => $"{Code} {Text}";

    /// <summary>Returns the finding in an attribute's value, or null.</summary>
    public static Finding? Parse(string? value) =>
        value?.Split(' ', 2) is [var code, var text] ? new Finding(code, text) : null;
}
