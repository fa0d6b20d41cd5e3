using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>The nodes.conf of each simulated host. Like the embedded engine, a host uses the list with the highest
/// revision that it has committed or received from a peer.</summary>
/// <param name="network">The network whose engines use the lists.</param>
/// <param name="after">Schedules a callback after a delay.</param>
public sealed class SimulatedNodeLists(EmbeddedNetwork network, Action<TimeSpan, Action> after)
{
    private static readonly TimeSpan s_writeTime = TimeSpan.FromMilliseconds(5);

    private readonly Dictionary<uint, MemberList> _lists = [];

    /// <summary>Returns the engine's nodes on a host; empty if the host is in no cluster.</summary>
    public ValueList<LinkNode> NodesOf(uint host) => (_lists.GetValueOrDefault(host)?.Members ?? [])
        .Select(member => new LinkNode(member.Id, member.Name, member.Votes)).OrderBy(
            node => node.NodeId).ToValueList();

    /// <summary>Returns the port through which a host's daemon reads and replaces its list.</summary>
    public IEngineMembers PortOf(uint host) => new Port(this, network, host);

    /// <summary>Writes a host's list, as <c>ha cluster make</c> and <c>ha cluster join</c> do.</summary>
    public void Write(uint host, MemberList list)
    {
        _lists[host] = list with
        {
            Members = list.Members.Select(one => new ClusterMember(one.Id, one.Name, one.Votes, one.Addresses))
                .ToValueList(),
        };
        network.OnNodesChanged(host);
    }

    /// <summary>Gives the older of two hosts that are in contact the other's list.</summary>
    internal void Exchange(uint one, uint other)
    {
        if (_lists.TryGetValue(one, out var first) && _lists.TryGetValue(other, out var second)
            && first.Revision != second.Revision)
        {
            Adopt(first.Revision < second.Revision ? one : other, first.Revision < second.Revision ? second : first);
        }
    }

    private void Adopt(uint host, MemberList list) => after(s_writeTime, () =>
    {
        if (list.Revision > _lists[host].Revision
            || (list.Revision == _lists[host].Revision && !list.HasSameNodes(_lists[host])))
        {
            Write(host, list);
        }
    });

    private sealed class Port(SimulatedNodeLists lists, EmbeddedNetwork network, uint host) : IEngineMembers
    {
        public MemberList? Members => lists._lists.GetValueOrDefault(host);

        public TimeSpan SuspectAfter => network.SuspectAfter;

        public void Adopt(MemberList committed) => lists.Adopt(host, committed);
    }
}
