using System.Globalization;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Predicts corosync's quorum, which is also Pacemaker's. Source: votequorum(5) and
/// corosync-qdevice(8).</summary>
/// <param name="Nodes">The node list, sorted by ID.</param>
/// <param name="Keys">The quorum section of the running configuration, by keys such as <c>quorum.two_node</c>.</param>
internal sealed record CorosyncQuorum(ValueList<LinkNode> Nodes, ValueMap<string> Keys)
{
    private bool HasTieBreaker => IsOn("auto_tie_breaker");

    private bool IsLastManStanding => IsOn("last_man_standing");

    // Either of these options disables the device. It is assumed to be reachable, and so to vote for the survivors.
    private long DeviceVotes => Text("device.model") is null || HasTieBreaker || IsLastManStanding ? 0
        : Number("device.votes") ?? (VotesOf(Nodes) - 1);

    /// <summary>Reads the lines of <c>corosync-cmapctl</c>, which have the form "KEY (TYPE) = VALUE".</summary>
    public static CorosyncQuorum Parse(ValueList<LinkNode> nodes, string output) => new(
        nodes,
        ValueMap<string>.Of(
            from line in output.Split('\n')
            let words = line.Split(' ', 4)
            where words is [_, _, "=", _]
            select KeyValuePair.Create(words[0], words[3].Trim())));

    /// <summary>Returns true if the other nodes have quorum after these have failed, one after another.</summary>
    public bool IsQuorateWithout(ValueList<string> lost)
    {
        var remaining = Nodes.Where(node => !lost.Contains(node.Name)).ToList();
        if (IsOn("two_node") && Nodes.Count == 2)
        {
            return VotesOf(remaining) > 0;
        }

        // corosync raises expected_votes to the votes that it sees, and the takeover needs all nodes to be online.
        var before = Nodes.Where(node => !lost.SkipLast(1).Contains(node.Name)).ToList();
        var expected = IsLastManStanding && lost.Count > 1 ? VotesOf(before)
            : Math.Max(Number("expected_votes") ?? 0, VotesOf(Nodes) + DeviceVotes);
        var votes = VotesOf(remaining) + DeviceVotes;
        return votes * 2 > expected
            || (votes * 2 == expected && HasTieBreaker && remaining.Exists(node => node.NodeId == TieBreaker(before)));
    }

    private static long VotesOf(IEnumerable<LinkNode> nodes) => nodes.Sum(node => node.Votes);

    private long? TieBreaker(List<LinkNode> before)
    {
        List<LinkNode> counted = IsLastManStanding ? before : [.. Nodes];
        return (Text("auto_tie_breaker_node") ?? "lowest") switch
        {
            "lowest" => counted[0].NodeId,
            "highest" => counted[^1].NodeId,
            var list => list.Split(' ').Select(NumberIn).FirstOrDefault(id => before.Exists(one => one.NodeId == id)),
        };
    }

    private static long? NumberIn(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private string? Text(string key) => Keys.GetValueOrDefault($"quorum.{key}");

    private long? Number(string key) => NumberIn(Text(key));

    private bool IsOn(string key) => Number(key) > 0;
}
