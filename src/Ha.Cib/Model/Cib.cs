namespace Ha.InformationBase.Model;

/// <summary>The cluster information base (CIB): the configuration and status that all decisions are based on. It is
/// immutable and compared by value.</summary>
public sealed record Cib
{
    /// <summary>A CIB without configuration or status.</summary>
    public static Cib Empty { get; } = new();

    /// <summary>The revision of the configuration, used for optimistic locking. Status changes do not increase
    /// it.</summary>
    public long Revision { get; init; }

    /// <summary>The desired state of the cluster.</summary>
    public Configuration Configuration { get; init; } = Configuration.Empty;

    /// <summary>The observed state of the cluster.</summary>
    public Status Status { get; init; } = Status.Empty;

    /// <summary>The text of the file that the configuration was read from; empty for an imported
    /// configuration.</summary>
    public string SourceText { get; init; } = "";

    /// <summary>The attributes of an imported CIB's root element, such as the feature set, execution-date and
    /// validate-with.</summary>
    public ValueMap<string> ImportedAttributes { get; init; }

    /// <summary>Returns the coordinator's configured node, or null. It matches by ID or by name. The first epoch starts
    /// before nodes have configured IDs, so <see cref="Status.CoordinatorId"/> holds the name until the next
    /// epoch.</summary>
    public Node? FindCoordinator()
    {
        Node? named = null;
        foreach (var node in Configuration.Nodes)
        {
            if (node.Id == Status.CoordinatorId)
            {
                return node;
            }

            named = node.Name == Status.CoordinatorId ? node : named;
        }

        return named;
    }
}
