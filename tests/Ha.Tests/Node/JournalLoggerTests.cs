using Akka.Actor;
using Akka.Event;
using Ha.Daemon.Hosting;
using Ha.Resources.Linux;

namespace Ha.Tests.Node;

public sealed class JournalLoggerTests
{
    [Theory]
    [InlineData("akka://ha/user/alpha/executor", "alpha/executor")]
    [InlineData("akka://ha/user/m%C3%BCnchen", "münchen")]
    [InlineData("alpha", "alpha")]
    public void An_actor_is_called_by_its_path_below_the_hosts_name(string source, string name) =>
        Assert.Equal(name, JournalLogger.NameOf(source));

    [Fact]
    public void People_read_one_line_for_each_and_nothing_of_akkas_own_doing()
    {
        var text = new StringWriter();
        var log = new JournalLogger(new ConsoleLog(LogLevel.DebugLevel, text));
        log.Tell(new Info("akka://ha/user/alpha/executor", typeof(string), "start of {vip} begins"));
        log.Tell(new Info("CoordinatedShutdown (akka://ha)", typeof(string), "invoked"));
        log.Tell(new Error(new IOException("no space"), "alpha", typeof(string), "it\nfailed"));

        var lines = text.ToString().TrimEnd().Split('\n');
        Assert.Equal(2, lines.Length);
        Assert.Matches(@"^<6>[0-9:.]{12} alpha: start of \{vip\} begins$", lines[0]);
        Assert.Matches(@"^<3>[0-9:.]{12} alpha: it \| failed: System.IO.IOException: no space$", lines[1]);
    }
}
