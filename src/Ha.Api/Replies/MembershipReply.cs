namespace Ha.Api.Replies;

/// <summary>The node list after a node was added or removed, with any join invitations. Schema
/// ha/membership/1.</summary>
internal sealed record MembershipReply
{
    public string Schema { get; init; } = "ha/membership/1";

    /// <summary>The names of all nodes.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>The nodes that are invited to join.</summary>
    public required IReadOnlyList<InvitationReply> Invited { get; init; }
}

/// <summary>A single-use invitation to join the cluster, valid for one hour.</summary>
/// <param name="Node">The invited node.</param>
/// <param name="Token">The token to pass to <c>ha cluster join</c> on that node.</param>
internal sealed record InvitationReply(string Node, string Token);
