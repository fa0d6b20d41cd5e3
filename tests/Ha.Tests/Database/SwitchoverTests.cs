using Ha.Actors.Coordination;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Tests.Policy;

namespace Ha.Tests.Database;

/// <summary>How the scheduler treats a database's answer to a move.</summary>
public sealed class SwitchoverTests
{
    private readonly PolicyWorld _world = new(0);

    [Fact]
    public void A_switchover_waits_for_the_answer_of_the_primary()
    {
        _world.Do("cluster", """
            nodes { n1 { id = 1 }, n2 { id = 2 } }
            fencing.power { agent = fence_lab, targets = [n1, n2] }
            resources.db.agent = "ha:redis"
            clones.db-clone { of = db, meta.promotable = true }
            """);
        string[] commands = ["join n1 n2", "settle", "attribute n1 master-db 100", "attribute n2 master-db 50", "settle"];
        Array.ForEach(commands, command => _world.Do(command, ""));
        var moving = CibChanges.Apply(_world.Cib, new CibChange.RequestMove("db-clone", "n2", "", _world.Now)).Cib;
        (bool IsHeld, bool IsEnded) After(string answer)
        {
            var cib = CibChanges.Apply(moving, new CibChange.SetAttribute("n1", "#switchover-db", answer, false, "")).Cib;
            var plan = PolicyEngine.Plan(cib, _world.Now);
            return (plan.Graph.Actions.Any(one => one is { Task: "demote", Hold: not "" }),
                CoordinatorRules.EndedMoves(plan, cib, _world.Now).Any());
        }

        Assert.Equal((true, false), After(SwitchoverAnswer.Idle));
        Assert.Equal((true, false), After(SwitchoverAnswer.Of(_world.Now - 1, "an earlier refusal")));
        Assert.Equal((true, true), After(SwitchoverAnswer.Of(_world.Now, "no")));
        Assert.Equal((false, false), After(SwitchoverAnswer.Of(_world.Now, "")));
    }
}
