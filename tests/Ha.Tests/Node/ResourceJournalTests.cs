using Ha.Api.Replies;
using Ha.InformationBase.Model;
using Ha.Node.Hosts;
using Ha.Tests.Health;

namespace Ha.Tests.Node;

public sealed class ResourceJournalTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(-40)]
    public void The_output_before_a_failure_is_selected_by_the_clock_of_the_host(long clockOffset)
    {
        var world = new HealthWorld();
        world.Do("answer monitor web on n2 rc 1; monitor web on n2");
        var failedAt = ActivityChecks.LastFailure(world.Cib.Status.Find("n2")!.HistoryOf("web"))!.LastChange;
        var request = new HostRequest(HostRequestKind.Logs) { Name = "web", Words = ["3", ResourceJournal.OfFailure] };
        Assert.Contains(
            $"--until=@{failedAt + clockOffset + 2}", ResourceJournal.ArgumentsOf(world.Cib, "n2", request, clockOffset)!);
    }

    [Fact]
    public void Output_from_long_before_a_failure_is_left_out_with_its_later_lines()
    {
        string[] lines = ["879.5 web: old", "   and more", "880.5 web: recent", "   and more"];
        Assert.Equal(lines[2..], ResourceJournal.WithoutOldLines(lines, failedAt: 1000));
        Assert.Equal(lines, ResourceJournal.WithoutOldLines(lines, failedAt: null));
    }
}
