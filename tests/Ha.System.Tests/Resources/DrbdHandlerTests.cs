using Ha.Actors.Replication;
using Ha.Daemon.Hosting;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Ocf;
using Ha.Tests.Node;

namespace Ha.Tests.Resources;

/// <summary>How cibadmin treats DRBD's fence-peer handler, which must not fail while I/O is frozen.</summary>
public sealed class DrbdHandlerTests
{
    [Fact]
    public async Task The_patch_of_DRBDs_handler_is_sent_again_if_it_was_not_confirmed()
    {
        await using var node = await TestNode.Start();
        using var folder = new AgentFolder();
        Assert.Equal("", ToolLinks.Create(folder.File("tools")));
        folder.Ocf("a", """
            echo '<diff format="2"><change operation="create" path="/cib/configuration/constraints">
              <rsc_location id="ban" rsc="a" node="n2" score="-INFINITY"/></change></diff>' |
              DRBD_RESOURCE=r0 cibadmin --patch --xml-pipe
            """);
        var (first, second) = (new TaskCompletionSource(), new TaskCompletionSource());
        (node.Gate, node.Answer) = (first.Task, new ChangeOutcome.Unknown("lost"));
        var running = new OcfAgents(
            folder.Path, folder.File("tools"), ValueMap<string>.Of([new("HA_SOCKET", node.Socket)])).Run(
            new AgentRequest
            {
                Agent = new AgentName("ocf", "test", "a"),
                ResourceId = "a",
                Action = "start",
                Timeout = TimeSpan.FromSeconds(120),
                Node = "n1",
            },
            CancellationToken.None);
        await Eventually.TrueAsync(() => Task.FromResult(node.Proposed.Count == 1), "the first attempt");
        node.Gate = second.Task;
        first.SetResult();
        await Eventually.TrueAsync(() => Task.FromResult(node.Proposed.Count == 2), "the second attempt");
        node.Answer = null;
        second.SetResult();
        Assert.Equal(0, (await running).ExitCode);
        Assert.Contains(node.View.Cib.Configuration.Constraints, one => one.Id == "ban");
    }
}
