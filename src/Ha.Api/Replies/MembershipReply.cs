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

    /// <summary>False for a dry run, and if everything was already as requested.</summary>
    public bool Changed { get; init; }
}

/// <summary>A single-use invitation to join the cluster, valid for one hour.</summary>
/// <param name="Node">The invited node.</param>
/// <param name="Token">The token to pass to <c>ha cluster join</c> on that node.</param>
internal sealed record InvitationReply(string Node, string Token);

/// <summary>The unused join tokens that a node has issued. Schema ha/join-tokens/1.</summary>
internal sealed record JoinTokensReply
{
    public string Schema { get; init; } = "ha/join-tokens/1";

    /// <summary>The tokens, without their secrets.</summary>
    public required IReadOnlyList<JoinTokenReply> Tokens { get; init; }
}

/// <summary>An unused join token.</summary>
/// <param name="Node">The node that may join with it.</param>
/// <param name="Expires">The time at which it expires.</param>
internal sealed record JoinTokenReply(string Node, string Expires);
