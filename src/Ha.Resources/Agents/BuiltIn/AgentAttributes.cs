namespace Ha.Resources.Agents.BuiltIn;

/// <summary>Parses the names of the node attributes in which built-in agents publish text for administrators.</summary>
public static class AgentAttributes
{
    /// <summary>Returns the resource ID from an attribute name of the form TYPE-note-RESOURCE, or null for any other
    /// name. The attribute's value explains why an instance is degraded; <c>ha status</c> and <c>ha why</c> show
    /// it.</summary>
    public static string? ResourceOfNote(string attribute, IEnumerable<string> agentTypes) =>
        ResourceIn(attribute, agentTypes, "note");

    /// <summary>Returns the resource ID from an attribute name of the form TYPE-takeover-RESOURCE, or null for any
    /// other name. The attribute's value describes a completed failover; <c>ha events</c> shows it.</summary>
    public static string? ResourceOfFailover(string attribute, IEnumerable<string> agentTypes) =>
        ResourceIn(attribute, agentTypes, "takeover");

    private static string? ResourceIn(string attribute, IEnumerable<string> agentTypes, string kind) => agentTypes
        .Select(type => $"{type}-{kind}-")
        .Where(prefix => attribute.StartsWith(prefix, StringComparison.Ordinal))
        .Select(prefix => attribute[prefix.Length..])
        .FirstOrDefault();
}
