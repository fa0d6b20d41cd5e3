namespace Ha.InformationBase.ConfigFile;

/// <summary>A parameter that makes no sense.</summary>
/// <param name="Name">The parameter.</param>
/// <param name="Text">What is wrong.</param>
/// <param name="Fix">What to write instead; empty where the text says it.</param>
public sealed record ParameterMistake(string Name, string Text, string Fix);
