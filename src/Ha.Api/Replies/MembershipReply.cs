namespace Ha.Api.Replies;

/// <summary>The nodes of a cluster after a change, and who may join. Schema ha/membership/1.</summary>
internal sealed record MembershipReply
{
    public string Schema { get; init; } = "ha/membership/1";

    /// <summary>Names of all nodes.</summary>
    public required IReadOnlyList<string> Nodes { get; init; }

    /// <summary>Who is invited.</summary>
    public required IReadOnlyList<InvitationReply> Invited { get; init; }
}

/// <summary>A node that may join, within an hour and once.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Token">For `ha cluster join`, on its host.</param>
internal sealed record InvitationReply(string Node, string Token);
