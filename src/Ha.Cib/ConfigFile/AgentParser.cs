using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The parser that a built-in agent's operations use for its parameters.</summary>
/// <param name="Code">The diagnostic code for an invalid value.</param>
/// <param name="ErrorsOf">Parses a resource's parameters, given its ID, and returns the errors.</param>
public sealed record AgentParser(string Code, Func<string, ValueMap<string>, ValueList<ParameterError>> ErrorsOf)
{
    /// <summary>True if an <see cref="AgentSection"/> generates resources of this agent. It reports the same errors
    /// first, with better positions.</summary>
    public bool RepeatsSection { get; init; }
}
