using Ha.Api.Replies;
using Ha.Daemon.Hosts;
using Ha.InformationBase.Model;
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
            $"--until=@{failedAt + clockOffset + 2}", ResourceJournal.ArgumentsOf(world.Cib, "n2", request, clockOffset, null)!);
    }

    [Theory]
    [InlineData("", "--unit=mariadb.service")]
    [InlineData(ResourceJournal.OfFailure, "_SYSTEMD_UNIT=mariadb.service")]
    public void The_newest_messages_of_the_resolved_unit_are_read_whatever_bytes_they_have(string kind, string match)
    {
        var world = new HealthWorld();
        world.Do("answer monitor web on n2 rc 1; monitor web on n2");
        var request = new HostRequest(HostRequestKind.Logs) { Name = "web", Words = ["3", kind] };
        Assert.Superset(
            new HashSet<string> { "--reverse", "--all", "--lines=3", match },
            ResourceJournal.ArgumentsOf(world.Cib, "n2", request, 0, "mariadb.service")!.ToHashSet());
    }

    [Fact]
    public void Messages_are_returned_oldest_first_with_their_later_lines_in_order() => Assert.Equal(
        ["1.0 web: first", "2.0 web: second", "     at a", "     at b", "3.0 web: 10%\r20%"],
        ResourceJournal.OldestFirst("3.0 web: 10%\r20%\r\n2.0 web: second\n     at a\n     at b\n1.0 web: first\n"));

    [Fact]
    public void Output_from_long_before_a_failure_is_left_out_with_its_later_lines()
    {
        string[] lines = ["879.5 web: old", "   and more", "880.5 web: recent", "   and more"];
        Assert.Equal(lines[2..], ResourceJournal.WithoutOldLines(lines, failedAt: 1000));
        Assert.Equal(lines, ResourceJournal.WithoutOldLines(lines, failedAt: null));
    }
}
