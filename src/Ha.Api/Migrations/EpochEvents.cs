using Ha.Api.Replies;

namespace Ha.Api.Migrations;

/// <summary>Reads stored events of the form "epoch 8: n1, n2; coordinator n2".</summary>
internal static class EpochEvents
{
    /// <summary>Returns today's text for such an event, or null for any other.</summary>
    public static string? Reworded(string text) =>
        text.StartsWith("epoch ", StringComparison.Ordinal) && text.Split(": ", 2) is [_, var rest]
            && rest.Split("; coordinator ") is [var members, var coordinator]
            ? MembershipText.Changed(members, coordinator)
            : null;
}
