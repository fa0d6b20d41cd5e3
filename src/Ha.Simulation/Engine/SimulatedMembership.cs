using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>Simulates the member discovery that Akka.Cluster provides to the embedded engine. Two daemons that can
/// reach each other discover each other, each after its own random delay. A member may be dropped and then
/// rejoin.</summary>
/// <param name="random">The source of all random choices.</param>
/// <param name="after">Schedules a callback after a delay.</param>
/// <param name="canReceive">Returns true if the first member receives packets from the second.</param>
/// <param name="deliver">Delivers an input to a member's engine.</param>
internal sealed class SimulatedMembership(
    Random random, Action<TimeSpan, Action> after, Func<LinkMember, LinkMember, bool> canReceive,
    Action<LinkMember, ViewInput> deliver)
{
    private const int ForgottenOneIn = 8;

    private static readonly TimeSpan s_longestJoin = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan s_longestStay = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<LinkMember, SortedSet<LinkMember>> _known = [];

    /// <summary>Returns true if members should occasionally be dropped.</summary>
    public Func<bool> IsFaulty { get; init; } = static () => false;

    public void Start(LinkMember member)
    {
        foreach (var other in _known.Keys)
        {
            Join(member, other);
            Join(other, member);
        }

        _known.Add(member, [member]);
    }

    public void End(LinkMember member) => _known.Remove(member);

    private void Join(LinkMember knower, LinkMember known) => after(s_longestJoin * random.NextDouble(), () =>
    {
        if (!_known.TryGetValue(knower, out var members) || !_known.ContainsKey(known))
        {
            return;
        }

        if (!canReceive(knower, known) || !canReceive(known, knower))
        {
            Join(knower, known);
            return;
        }

        members.RemoveWhere(member => member.NodeId == known.NodeId);
        members.Add(known);
        NotifyMembers(knower, members);
        if (random.Next(ForgottenOneIn) == 0)
        {
            after(s_longestStay * random.NextDouble(), () => Forget(knower, known));
        }
    });

    private void Forget(LinkMember knower, LinkMember known)
    {
        if (IsFaulty() && _known.TryGetValue(knower, out var members) && members.Remove(known))
        {
            NotifyMembers(knower, members);
            Join(knower, known);
        }
    }

    private void NotifyMembers(LinkMember knower, SortedSet<LinkMember> members) =>
        deliver(knower, new ViewInput.MembersKnown(members.ToValueList()));
}
