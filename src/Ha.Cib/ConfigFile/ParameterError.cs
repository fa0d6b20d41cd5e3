namespace Ha.InformationBase.ConfigFile;

/// <summary>An invalid resource parameter.</summary>
/// <param name="Name">The parameter's name.</param>
/// <param name="Text">The error message.</param>
/// <param name="Fix">The suggested fix; empty if the message already contains it.</param>
public sealed record ParameterError(string Name, string Text, string Fix);
