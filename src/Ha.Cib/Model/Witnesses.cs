namespace Ha.InformationBase.Model;

/// <summary>Finds the witnesses of a cluster: members that vote and keep the log, but run no resources.</summary>
/// <remarks>
/// <para>The scheduler does not see a witness, so it is never probed, unclean or fenced. That is safe because its
/// executor starts nothing, and because a node becomes a witness only while it is known to run nothing.</para>
/// <para>A witness is marked in the <see cref="MemberList"/>, or by a node attribute that <c>witness = true</c> in
/// cluster.conf sets. Older releases would run resources on it, so both are refused until all nodes are
/// upgraded.</para>
/// </remarks>
public static class Witnesses
{
    private const string Attribute = "#witness";

    /// <summary>Returns the names of the witnesses.</summary>
    public static ValueList<string> Of(Configuration configuration)
    {
        var listed = MemberList.TextOf(configuration).Contains(MemberList.WitnessWord, StringComparison.Ordinal)
            ? MemberList.Of(configuration)?.Members.Where(member => member.IsWitness).Select(member => member.Name)
            : null;
        return configuration.Nodes.Where(IsMarked).Select(node => node.Name).Union(listed ?? []).ToValueList();
    }

    /// <summary>Returns true if the named node is a witness.</summary>
    public static bool Contains(Configuration configuration, string node) => Of(configuration).Contains(node);

    /// <summary>Returns the configured nodes except the witnesses.</summary>
    public static ValueList<Node> OtherNodes(Configuration configuration) =>
        Of(configuration) is { IsEmpty: false } names
            ? configuration.Nodes.Where(node => !names.Contains(node.Name)).ToValueList() : configuration.Nodes;

    /// <summary>Returns true if the node's own definition makes it a witness.</summary>
    public static bool IsMarked(Node node) => node.Attributes.Any(IsMark);

    /// <summary>Returns the node, defined as a witness.</summary>
    public static Node Mark(Node node) => node with
    {
        Attributes = node.Attributes.Add(AttributeSet.Of($"witness-{node.Name}", [new NameValue(Attribute, "true")])),
    };

    /// <summary>Returns true for the attribute set that <see cref="Mark"/> adds.</summary>
    public static bool IsMark(AttributeSet set) => set.Values is [{ Name: Attribute }];

    /// <summary>Returns the CIB as the scheduler sees it. A witness whose history shows a resource stays visible, so
    /// that the resource is not started a second time.</summary>
    public static Cib HiddenFrom(Cib cib)
    {
        var hidden = Of(cib.Configuration)
            .Where(name => cib.Status.Find(name) is not { } state || !ActivityChecks.PossiblyRunning(state).Any())
            .ToList();
        return hidden.Count == 0 ? cib : cib with
        {
            Configuration = cib.Configuration with
            {
                Nodes = cib.Configuration.Nodes.Where(node => !hidden.Contains(node.Name)).ToValueList(),
            },
            Status = cib.Status with
            {
                Nodes = cib.Status.Nodes.Where(state => !hidden.Contains(state.Name)).ToValueList(),
            },
        };
    }
}
