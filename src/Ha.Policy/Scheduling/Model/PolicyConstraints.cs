using Ha.InformationBase.Model;

namespace Ha.Policy.Scheduling.Model;

/// <summary>The node scores that a location constraint, or one of its rules, gives to one resource.</summary>
internal sealed class PolicyLocation
{
    public required string Id { get; init; }

    public required PolicyResource Resource { get; init; }

    /// <summary>The role that the constraint is limited to; Unknown for all roles.</summary>
    public Role Role { get; init; }

    public DiscoveryMode Discovery { get; init; }

    /// <summary>The nodes and their scores.</summary>
    public List<(PolicyNode Node, int Score)> Nodes { get; } = [];

    public Origin Origin { get; init; }

    /// <summary>The <see cref="Cause"/> code reported for these scores.</summary>
    public string Code { get; init; } = Cause.Location;
}

/// <summary>A colocation: the dependent resource is placed with its primary resource or, for a negative score, away
/// from it.</summary>
internal sealed class PolicyColocation
{
    public required string Id { get; init; }

    public required PolicyResource Dependent { get; init; }

    public required PolicyResource Primary { get; init; }

    public Role DependentRole { get; init; }

    public Role PrimaryRole { get; init; }

    public required int Score { get; init; }

    /// <summary>The node attribute whose values are compared. The default, #uname, means the same node.</summary>
    public string NodeAttribute { get; init; } = "#uname";

    /// <summary>True if the dependent's node preferences influence the placement of the primary.</summary>
    public bool HasInfluence { get; init; }

    /// <summary>True if the colocation comes from a configured constraint; false if it is implicit, as between group
    /// members.</summary>
    public bool IsExplicit { get; init; }

    public Origin Origin { get; init; }
}

/// <summary>A resource's dependency on a ticket.</summary>
internal sealed class PolicyTicket
{
    public required string Id { get; init; }

    public required Ticket? State { get; init; }

    public required string TicketName { get; init; }

    public required PolicyResource Resource { get; init; }

    public Role Role { get; init; }

    /// <summary>The loss-policy: stop, demote, fence or freeze.</summary>
    public required string LossPolicy { get; init; }

    public Origin Origin { get; init; }
}
