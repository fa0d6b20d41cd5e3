using Ha.Actors.Messaging;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Simulation.Engine;

/// <summary>Akka.Cluster as an engine sees it: after a while two programs that reach each other know each other as
/// members, each in its own time. It may forget one, and let it join again.</summary>
/// <param name="random">All that is by chance here.</param>
/// <param name="after">Does something later.</param>
/// <param name="hears">Whether the first one hears the second.</param>
/// <param name="tell">Tells an engine.</param>
internal sealed class SimulatedMembership(
    Random random, Action<TimeSpan, Action> after, Func<LinkMember, LinkMember, bool> hears,
    Action<LinkMember, ViewInput> tell)
{
    private const int ForgottenOneIn = 8;

    private static readonly TimeSpan s_longestJoin = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan s_longestStay = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<LinkMember, SortedSet<LinkMember>> _known = [];

    /// <summary>Whether members are forgotten now and then.</summary>
    public Func<bool> IsFaulty { get; init; } = static () => false;

    public void Start(LinkMember program)
    {
        foreach (var other in _known.Keys)
        {
            Join(program, other);
            Join(other, program);
        }

        _known.Add(program, [program]);
    }

    public void End(LinkMember program) => _known.Remove(program);

    private void Join(LinkMember knower, LinkMember known) => after(s_longestJoin * random.NextDouble(), () =>
    {
        if (!_known.TryGetValue(knower, out var members) || !_known.ContainsKey(known))
        {
            return;
        }

        if (!hears(knower, known) || !hears(known, knower))
        {
            Join(knower, known);
            return;
        }

        members.RemoveWhere(member => member.NodeId == known.NodeId);
        members.Add(known);
        Tell(knower, members);
        if (random.Next(ForgottenOneIn) == 0)
        {
            after(s_longestStay * random.NextDouble(), () => Forget(knower, known));
        }
    });

    private void Forget(LinkMember knower, LinkMember known)
    {
        if (IsFaulty() && _known.TryGetValue(knower, out var members) && members.Remove(known))
        {
            Tell(knower, members);
            Join(knower, known);
        }
    }

    private void Tell(LinkMember knower, SortedSet<LinkMember> members) =>
        tell(knower, new ViewInput.MembersKnown(members.ToValueList()));
}
