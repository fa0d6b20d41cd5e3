namespace Ha.InformationBase.Model;

/// <summary>A constraint on where, in which order or with what resources run. Roles and actions are stored as written,
/// or null if omitted, because their defaults depend on the kind of resource.</summary>
public abstract record Constraint
{
    private protected Constraint()
    {
    }

    /// <summary>The constraint's ID, unique in the configuration.</summary>
    public required string Id { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>A resource set within a constraint.</summary>
public sealed record ResourceSet
{
    /// <summary>The set's ID.</summary>
    public string Id { get; init; } = "";

    /// <summary>The IDs of the resources or tags, in order.</summary>
    public ValueList<string> Members { get; init; }

    /// <summary>True if the constraint also applies between consecutive members; null for the default, true.</summary>
    public bool? Sequential { get; init; }

    /// <summary>True if all members must be active, false if one suffices; null for the default, true.</summary>
    public bool? RequireAll { get; init; }

    /// <summary>The role, for colocation, location and ticket constraints.</summary>
    public string? Role { get; init; }

    /// <summary>The action, for ordering constraints.</summary>
    public string? Action { get; init; }

    /// <summary>The set's score as unparsed text; null if it is not set.</summary>
    public string? Score { get; init; }

    /// <summary>The kind of an ordering set (Mandatory, Optional or Serialize) as unparsed text; null if it is not
    /// set.</summary>
    public string? Kind { get; init; }

    /// <summary>The <c>ordering</c> attribute of a colocation set as unparsed text; null if it is not set.</summary>
    public string? Ordering { get; init; }

    /// <summary>The source position of the definition.</summary>
    public Origin Origin { get; init; }
}

/// <summary>A constraint that gives a resource a score on certain nodes.</summary>
public sealed record LocationConstraint : Constraint
{
    /// <summary>The ID of a resource or tag; null if a pattern or sets are used.</summary>
    public string? Resource { get; init; }

    /// <summary>A regular expression on resource IDs, negated by a leading "!"; null if unused.</summary>
    public string? ResourcePattern { get; init; }

    /// <summary>The resource sets that the constraint applies to.</summary>
    public ValueList<ResourceSet> Sets { get; init; }

    /// <summary>The node's name; null if rules select the nodes.</summary>
    public string? Node { get; init; }

    /// <summary>The score, as written; null if the rules have the scores.</summary>
    public string? Score { get; init; }

    /// <summary>The role that the constraint is limited to, as written in the configuration; null if it is not
    /// set.</summary>
    public string? Role { get; init; }

    /// <summary>The resource-discovery mode, which controls probes: always, never or exclusive. Null means
    /// always.</summary>
    public string? ResourceDiscovery { get; init; }

    /// <summary>The rules that assign scores to nodes.</summary>
    public ValueList<Rule> Rules { get; init; }

    /// <summary>The rules that decide when the whole constraint applies; empty if it always applies.</summary>
    public ValueList<Rule> Lifetime { get; init; }
}

/// <summary>A constraint that places a dependent resource on the same node as a primary resource or, with a negative
/// score, away from it.</summary>
public sealed record ColocationConstraint : Constraint
{
    /// <summary>The dependent resource; null if sets are used.</summary>
    public string? Resource { get; init; }

    /// <summary>The primary resource; null if sets are used.</summary>
    public string? WithResource { get; init; }

    /// <summary>The role of the dependent resource, as written in the configuration; null if it is not set.</summary>
    public string? ResourceRole { get; init; }

    /// <summary>The role of the primary resource, as written in the configuration; null if it is not set.</summary>
    public string? WithResourceRole { get; init; }

    /// <summary>The clone instance number of the dependent resource, in old Pacemaker configurations.</summary>
    public string? ResourceInstance { get; init; }

    /// <summary>The clone instance number of the primary resource, in old Pacemaker configurations.</summary>
    public string? WithResourceInstance { get; init; }

    /// <summary>The score as unparsed text, such as INFINITY or -100; null if it is not set.</summary>
    public string? Score { get; init; }

    /// <summary>The node attribute whose value must match for both resources; null to require the same node.</summary>
    public string? NodeAttribute { get; init; }

    /// <summary>True if the dependent resource influences the primary's placement; null to use the dependent's
    /// <c>critical</c> meta attribute.</summary>
    public bool? Influence { get; init; }

    /// <summary>The resource sets that the constraint applies to.</summary>
    public ValueList<ResourceSet> Sets { get; init; }

    /// <summary>The rules that decide when the constraint applies; empty if it always applies.</summary>
    public ValueList<Rule> Lifetime { get; init; }
}

/// <summary>A constraint that orders one action ("first") before another ("then").</summary>
public sealed record OrderConstraint : Constraint
{
    /// <summary>The resource of the first action; null if sets are used.</summary>
    public string? First { get; init; }

    /// <summary>The resource of the second action; null if sets are used.</summary>
    public string? Then { get; init; }

    /// <summary>The first action; null for start.</summary>
    public string? FirstAction { get; init; }

    /// <summary>The second action; null for the same action as the first.</summary>
    public string? ThenAction { get; init; }

    /// <summary>The clone instance number of the first resource, in old Pacemaker configurations.</summary>
    public string? FirstInstance { get; init; }

    /// <summary>The clone instance number of the second resource, in old Pacemaker configurations.</summary>
    public string? ThenInstance { get; init; }

    /// <summary>The kind, as written: Mandatory, Optional or Serialize. If null, it is derived from <see cref="Score"/>
    /// and defaults to Mandatory.</summary>
    public string? Kind { get; init; }

    /// <summary>The score, which old Pacemaker configurations use instead of a kind.</summary>
    public string? Score { get; init; }

    /// <summary>True if the reverse ordering also applies to the opposite actions, so that resources stop in the
    /// reverse of their start order. Null means the default of the constraint's kind.</summary>
    public bool? Symmetrical { get; init; }

    /// <summary>True if all instances of the first clone must be active; null for true.</summary>
    public bool? RequireAll { get; init; }

    /// <summary>The resource sets that the constraint applies to.</summary>
    public ValueList<ResourceSet> Sets { get; init; }

    /// <summary>The rules that decide when the constraint applies; empty if it always applies.</summary>
    public ValueList<Rule> Lifetime { get; init; }
}

/// <summary>A constraint that lets a resource run only while a ticket is granted to the cluster.</summary>
public sealed record TicketConstraint : Constraint
{
    /// <summary>The ticket's ID.</summary>
    public required string Ticket { get; init; }

    /// <summary>The resource; null if sets are used.</summary>
    public string? Resource { get; init; }

    /// <summary>The role that needs the ticket, as written in the configuration; null if it is not set.</summary>
    public string? ResourceRole { get; init; }

    /// <summary>The action when the ticket is revoked, as written: stop, demote, fence or freeze.</summary>
    public string? LossPolicy { get; init; }

    /// <summary>The resource sets that the constraint applies to.</summary>
    public ValueList<ResourceSet> Sets { get; init; }
}
