namespace Ha.Api.Replies;

/// <summary>What the loss of some hosts would do to the cluster as it is now. Schema ha/loss/1.</summary>
/// <param name="Lost">The hosts that fail.</param>
/// <param name="Problem">Why the other nodes could recover nothing; empty if they can.</param>
internal sealed record LossReply(IReadOnlyList<string> Lost, string Problem, IReadOnlyList<ServiceLossReply> Services)
{
    public string Schema { get; init; } = "ha/loss/1";
}

/// <summary>What would become of one service.</summary>
/// <param name="Outcome">One of the constants of this type.</param>
/// <param name="Text">The outcome as a sentence.</param>
internal sealed record ServiceLossReply(string Service, string Outcome, string Text)
{
    public const string Stays = "stays", Moves = "moves", Down = "down";
}
