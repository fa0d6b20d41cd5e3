namespace Ha.InformationBase.Model;

/// <summary>An agent's metadata: its description, parameters and actions.</summary>
public sealed record AgentMetadata
{
    /// <summary>The agent that this metadata describes.</summary>
    public required AgentName Agent { get; init; }

    /// <summary>A short description of what the agent manages; empty if there is none.</summary>
    public string ShortDescription { get; init; } = "";

    /// <summary>The version of the OCF standard that the agent declares; null if it declares no valid one.</summary>
    public Version? OcfVersion { get; init; }

    /// <summary>The parameters that the agent accepts.</summary>
    public ValueList<AgentParameter> Parameters { get; init; }

    /// <summary>The actions that the agent supports.</summary>
    public ValueList<AgentAction> Actions { get; init; }
}

/// <summary>A parameter in an agent's metadata.</summary>
public sealed record AgentParameter
{
    /// <summary>The parameter's name.</summary>
    public required string Name { get; init; }

    /// <summary>A one-sentence description; empty if there is none.</summary>
    public string ShortDescription { get; init; } = "";

    /// <summary>The type as the agent declares it, such as string, boolean, integer, second or select.</summary>
    public string Type { get; init; } = "string";

    /// <summary>True if the parameter is required.</summary>
    public bool IsRequired { get; init; }

    /// <summary>True if no two resources may have the same value.</summary>
    public bool IsUnique { get; init; }

    /// <summary>True if the value can change without a restart of the resource.</summary>
    public bool IsReloadable { get; init; }

    /// <summary>True if the value is sensitive and must not appear in any output.</summary>
    public bool IsPrivate { get; init; }

    /// <summary>True if the parameter is deprecated.</summary>
    public bool IsDeprecated { get; init; }

    /// <summary>The name of the parameter that replaces this one; null if there is none.</summary>
    public string? ReplacedBy { get; init; }

    /// <summary>The default value; null if there is none.</summary>
    public string? Default { get; init; }

    /// <summary>The allowed values of a parameter of type select; empty for other types.</summary>
    public ValueList<string> Words { get; init; }
}

/// <summary>An action in an agent's metadata.</summary>
public sealed record AgentAction
{
    /// <summary>The action's name.</summary>
    public required string Name { get; init; }

    /// <summary>The timeout that the agent recommends; null if there is none.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The interval that the agent recommends; null if there is none.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>The role that a monitor applies to; null for any role.</summary>
    public string? Role { get; init; }
}
