namespace Ha.InformationBase.Model;

/// <summary>An address, a device or a mount point that only one resource may have at a time.</summary>
/// <param name="Kind">The kind, which is one of "address", "device" and "directory".</param>
/// <param name="Value">The value, in one spelling.</param>
public readonly record struct Holding(string Kind, string Value)
{
    /// <summary>True if another host can have the same one.</summary>
    public bool IsPerHost => Kind == "directory";

    /// <summary>Returns what a resource with these parameters holds while it runs.</summary>
    public static IEnumerable<Holding> AllOf(AgentName? agent, IEnumerable<KeyValuePair<string, string>> parameters) =>
    [
        .. VirtualAddresses.Of(agent, parameters).Select(address => new Holding("address", $"{address}")),
        .. from pair in parameters
           where pair is { Key: "device" or "directory", Value.Length: > 0 }
           select new Holding(pair.Key, Path.TrimEndingDirectorySeparator(pair.Value)),
    ];
}
