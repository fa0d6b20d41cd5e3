namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Something on this host with which a server will not start or not follow.</summary>
/// <param name="Code">As diagnostics have them.</param>
/// <param name="Text">What it is.</param>
/// <param name="Fix">What to do; empty where the text says it.</param>
public sealed record HostFinding(string Code, string Text, string Fix);
