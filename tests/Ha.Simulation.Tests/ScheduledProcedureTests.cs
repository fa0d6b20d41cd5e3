using Ha.Api.Procedures;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Simulation.Tests;

/// <summary><c>ha db schedule</c>.</summary>
public sealed class ScheduledProcedureTests
{
    private const string Switchover = "scheduled-switchover/db", Restart = "scheduled-restart/db";

    [Theory, InlineData(null), InlineData("n3")]
    public void A_switchover_takes_place_at_its_time_under_a_new_driver(string? to)
    {
        using var world = Scheduled(Switchover, to);
        var driver = world.Driver;
        Assert.InRange(ProcedureRules.SecondsUntilWork(world.InputOf(driver).View, world.Scene.Now) ?? 0, 80, 100);
        world.Cluster.KillDaemon(driver);
        world.Cluster.StartDaemon(driver);
        world.Scene.Stays(() => world.Cluster["n1"].Truth.Promoted.Contains("db"), seconds: 90);
        world.Scene.Until(() => world.Find(Switchover)?.State == ProcedureStates.Done);
        Assert.NotEqual("n1", PrimaryOf(world));
        Assert.Equal(to ?? PrimaryOf(world), PrimaryOf(world));
    }

    [Fact]
    public void A_restart_begins_at_its_time_and_holds_up_nothing_before()
    {
        using var world = Scheduled(Restart);
        Assert.NotNull(world.Send("n2", "start", "db-reclone/db/n3").Procedure);
        world.Scene.Stays(() => world.Find("db-restart/db") is null, seconds: 90);
        world.Scene.Until(() => world.Find("db-restart/db")?.State == ProcedureStates.Done, seconds: 300);
        Assert.Equal(["reclone n3", "restart n2", "restart n3", "restart n1"], world.Served);
        Assert.Equal(ProcedureStates.Done, world.Find(Restart)?.State);
    }

    [Theory]
    [InlineData("cancel", ProcedureStates.Canceled, "does not take place")]
    [InlineData("move", ProcedureStates.Done, "was already on n2")]
    [InlineData("pause", ProcedureStates.Failed, "did not take place. db has no primary, or is in maintenance mode")]
    public void A_switchover_is_left_out_after(string what, string state, string text)
    {
        using var world = Scheduled(Switchover);
        if (what == "cancel")
        {
            world.Send("n2", "cancel", Switchover);
        }
        else
        {
            world.Scene.Commit(what == "move" ? new CibChange.RequestMove("dbs", "n2", "", world.Scene.Now)
                : new CibChange.SetProperty("maintenance-mode", "true", ""));
        }

        world.Scene.Until(() => world.Find(Switchover)?.State == state, seconds: 800);
        Assert.Contains(text, ProcedureRules.TextOf(world.Find(Switchover)!), StringComparison.Ordinal);
        Assert.Equal(what == "move" ? "n2" : "n1", PrimaryOf(world));
    }

    [Theory]
    [InlineData(Switchover, 5, null, "To replace it, first run")]
    [InlineData(Restart, -5, null, "must be in the future")]
    [InlineData(Restart, long.MaxValue, null, "at most a year away")]
    [InlineData(Restart, 5, "n2", "takes no node")]
    public void A_request_is_refused(string key, long delay, string? to, string text)
    {
        using var world = Scheduled(Switchover);
        var decision = world.Send("n2", new("start", key, DelaySeconds: delay, To: to));
        Assert.Null(decision.Procedure);
        Assert.Contains(text, decision.Text, StringComparison.Ordinal);
    }

    private static string? PrimaryOf(ProcedureScene world) => DatabaseView.Find(world.Cib, "db")!.Primary;

    private static ProcedureScene Scheduled(string key, string? to = null)
    {
        var world = new ProcedureScene();
        world.Scene.Commit(new CibChange.RequestMove("dbs", "n1", "", world.Scene.Now));
        world.Scene.Until(() => PrimaryOf(world) == "n1" && world.Cib.Status.Moves.IsEmpty);
        Assert.NotNull(world.Send("n3", new("start", key, DelaySeconds: 100, To: to)).Procedure);
        world.Scene.Stays(() => true, seconds: 2);
        return world;
    }
}
