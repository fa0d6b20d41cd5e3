namespace Ha.Resources.Agents.BuiltIn;

/// <summary>A problem on this host that would prevent a server from starting or replicating.</summary>
/// <param name="Code">The diagnostic code, such as HA2140.</param>
/// <param name="Text">A description of the problem.</param>
/// <param name="Fix">How to fix it; empty if the description already covers that.</param>
public sealed record HostFinding(string Code, string Text, string Fix);
