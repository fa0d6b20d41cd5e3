namespace Ha.InformationBase.ConfigFile;

/// <summary>An invalid resource parameter.</summary>
/// <param name="Name">The parameter's name; empty if the error concerns no single parameter.</param>
/// <param name="Text">The error message.</param>
/// <param name="Fix">The suggested fix; empty if the message already contains it.</param>
public sealed record ParameterError(string Name, string Text, string Fix)
{
    /// <summary>True if only a new configuration is refused for it. A resource that is already stored with this value
    /// may be serving clients, so its operations go on.</summary>
    public bool IsTolerated { get; init; }

    /// <summary>True if the parameter must not be set at all, so that the error also holds for a secret.</summary>
    public bool IsForAnyValue { get; init; }

    /// <summary>Returns the message and the fix.</summary>
    public override string ToString() => Fix.Length > 0 ? $"{Text}; {Fix}" : Text;
}
