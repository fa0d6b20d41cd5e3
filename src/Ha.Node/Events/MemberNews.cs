using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>Who came and who went, from one epoch to the next.</summary>
internal sealed class MemberNews
{
    private readonly HashSet<string> _left = new(StringComparer.Ordinal);

    // Of the last epoch, sorted: every node tells it in the same order. Null before the first one that is heard of.
    private List<string>? _members;

    // The place in the log of the last change that was heard of.
    private long _index = -1;

    /// <summary>Changes come. Where they do not follow the last ones, the members are found in the state before them.
    /// </summary>
    public void Begin(Status before, ValueList<CommittedChange> changes)
    {
        if (changes.IsEmpty)
        {
            return;
        }

        if (changes[0].Index != _index + 1)
        {
            // A host whose program has ended is a member of the engine, and of no epoch. One that joins looks the
            // same for the moment until it has reported.
            var hosts = before.Nodes.Where(node => node.IsMember == true).ToList();
            var isSettled = hosts.Any(node => node.IsProcessUp == true);
            var members = hosts.Where(node => !isSettled || node.Join != "pending").ToList();
            _members = hosts.Count == 0 ? null : [.. members.Select(node => node.Name).Order(StringComparer.Ordinal)];

            // They left in order, and no epoch without them has begun.
            _left.Clear();
            _left.UnionWith(members.Where(node => node.Expected == "down").Select(node => node.Name));
        }

        _index = changes[changes.Count - 1].Index;
    }

    /// <summary>What a change means for the members: each node with a sentence.</summary>
    public IReadOnlyList<(string Node, string Text)> Of(CibChange change)
    {
        if (change is CibChange.LeaveNode leave)
        {
            _left.Add(leave.Node);
        }

        if (change is not CibChange.StartEpoch start)
        {
            return [];
        }

        List<string> now = [.. start.Members.Select(member => member.Node).Order(StringComparer.Ordinal)];
        var before = _members ?? now;
        var gone = before.Except(now, StringComparer.Ordinal).Where(node => !_left.Contains(node)).Select(node =>
            (node, start.Ring.Contains(node) ? $"the program on {node} ended; what runs there goes on" : $"{node} was lost"));
        var came = now.Except(before, StringComparer.Ordinal).Select(node => (node, $"{node} joined"));
        IReadOnlyList<(string Node, string Text)> news = [.. gone, .. came];
        _members = now;
        _left.Clear();
        return news;
    }
}
