using Ha.Api.Replies;
using Ha.Daemon.Api;
using Ha.History;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>The CIB at a past time, rebuilt from the history.</summary>
/// <param name="Cib">The CIB; null if this node cannot rebuild it.</param>
/// <param name="Error">The reason if it cannot; otherwise empty.</param>
internal sealed record PastState(Cib? Cib, string Error)
{
    /// <summary>Rebuilds the CIB from the last snapshot before the given time and the changes after it.</summary>
    /// <remarks>Changes are selected by log order, not by their individual timestamps: a node that was offline receives
    /// many at once, and not every change has a timestamp.</remarks>
    public static async Task<PastState> At(INodeGateway node, DateTimeOffset moment, CancellationToken cancel)
    {
        var found = await node.QueryHistory(
            HistoryStreams.Steps, new HistoryQuery { Max = 1, IsWanted = item => item.At <= moment }, cancel);
        var below = found.Items is [var latest] ? latest.Number + 1 : 0;
        if (below > 0)
        {
            found = await node.QueryHistory(
                HistoryStreams.Steps,
                new HistoryQuery { Max = 1, Below = below, IsWanted = item => item is PastStep { IsWhole: true } },
                cancel);
        }

        if (found.Items is not [PastStep { IsWhole: true } whole])
        {
            return new PastState(null, found.Error.Length > 0
                ? found.Error
                : $"the event history of {node.View.Self} does not go back to {ReplyTime.Of(moment)}. Try another node, "
                    + "whose history may be longer");
        }

        var changes = await node.QueryHistory(
            HistoryStreams.Steps, new HistoryQuery { Max = int.MaxValue, Above = whole.Number, Below = below }, cancel);
        return changes.Error.Length > 0
            ? new PastState(null, changes.Error)
            : Play(whole, changes.Items.OfType<PastStep>());
    }

    private static PastState Play(PastStep whole, IEnumerable<PastStep> changes)
    {
        var player = new ChangeReplay();
        player.Play(whole);

        // Stop at a gap, because each change depends on the previous one.
        foreach (var step in changes.TakeWhile(player.IsNext))
        {
            player.Play(step);
        }

        return player.Error.Length > 0 ? new PastState(null, player.Error) : new PastState(player.Cib, "");
    }
}
