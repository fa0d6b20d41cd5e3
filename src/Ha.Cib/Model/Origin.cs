namespace Ha.InformationBase.Model;

/// <summary>The source position of a configuration element, for messages. All origins compare equal, so moving a line
/// does not change the configuration's value.</summary>
/// <param name="File">The path as the user gave it; empty for a default or derived element.</param>
/// <param name="Line">The 1-based line number; 0 if unknown.</param>
/// <param name="Column">The 1-based column number; 0 if unknown.</param>
public readonly record struct Origin(string File, int Line, int Column)
{
    /// <summary>The ID of the XML element, for an imported configuration; otherwise null.</summary>
    public string? ElementId { get; init; }

    /// <summary>The origin of an element that does not come from a file.</summary>
    public static Origin None => new("", 0, 0);

    /// <inheritdoc/>
    public bool Equals(Origin other) => true;

    /// <inheritdoc/>
    public override int GetHashCode() => 0;

    /// <summary>Formats the position as file:line:column, omitting unknown parts.</summary>
    public override string ToString() =>
        string.IsNullOrEmpty(File) ? "" : Line == 0 ? File : Column == 0 ? $"{File}:{Line}" : $"{File}:{Line}:{Column}";
}
