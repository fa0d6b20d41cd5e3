using System.Text;
using Ha.Actors.Replication;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;

namespace Ha.Tests.Node;

/// <summary>An agent on a host that is cut off can say how its service is, and the cluster hears of it later.</summary>
public sealed class PendingAttributesTests
{
    [Fact]
    public async Task What_an_agent_says_without_quorum_is_kept_until_there_is_one()
    {
        await using var node = await TestNode.Start();
        using var http = ApiPeer.Client(node.Socket);
        async Task<string> Ask(string words)
        {
            var body = Encoding.UTF8.GetBytes(words.Replace(' ', '\0'));
            using var answer = await http.PostAsync("v1/tool", new ByteArrayContent(body));
            return await answer.Content.ReadAsStringAsync();
        }

        node.Become(node.View.Cib, new EpochState.Inactive("no quorum", IsQuorate: false, TimeSpan.Zero));
        Assert.Equal("0 0\n", await Ask("crm_attribute db -l reboot -N n1 -n db-status -v PRI"));
        Assert.Equal("0 0\n", await Ask("crm_attribute db -l reboot -N n1 -n db-status -v STOP"));
        Assert.Equal("0 0\n", await Ask("crm_attribute db -l forever -N n1 -n db-data -v LATEST"));
        Assert.EndsWith("\nSTOP\n", await Ask("crm_attribute db -l reboot -N n1 -n db-status -G -q"), StringComparison.Ordinal);
        Assert.EndsWith("\nLATEST\n", await Ask("crm_attribute db -l forever -N n1 -n db-data -G -q"), StringComparison.Ordinal);
        Assert.StartsWith("1 ", await Ask("crm_attribute db -l reboot -N n2 -n x -v 1"), StringComparison.Ordinal);
        Assert.Empty(node.Proposed);

        node.Become(node.View.Cib, new EpochState.Active(4, ["n1", "n2"], "n2"));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (var moved = node.NextChange(limit.Token); node.Proposed.Count < 2; moved = node.NextChange(limit.Token))
        {
            if (node.Proposed.Count < 2)
            {
                await moved;
            }
        }

        Assert.Equal(
            ["db-status=STOP", "db-data=LATEST"],
            node.Proposed.Select(item => (CibChange.SetAttribute)item.Change).Select(set => $"{set.Name}={set.Value}"));
    }

    [Fact]
    public async Task An_agent_that_demotes_without_quorum_may_write_any_attribute_but_none_is_committed()
    {
        await using var node = await TestNode.Start();
        using var http = ApiPeer.Client(node.Socket);
        async Task<string> Ask(string words)
        {
            using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(words.Replace(' ', '\0')));
            using var answer = await http.PostAsync("v1/tool", body);
            return await answer.Content.ReadAsStringAsync();
        }

        const string attribute = "crm_attribute db -l forever -N n2 -n db-data";
        node.Become(node.View.Cib, new EpochState.Inactive("no quorum", IsQuorate: false, TimeSpan.Zero));
        Assert.StartsWith("1 ", await Ask($"{attribute} -v DISCONNECT"), StringComparison.Ordinal);
        node.Local = node.Local with { StopsBegun = ["db"] };
        Assert.Equal("0 0\n", await Ask($"{attribute} -v DISCONNECT"));
        Assert.EndsWith("\nDISCONNECT\n", await Ask($"{attribute} -G -q"), StringComparison.Ordinal);
        Assert.Empty(node.Proposed);
    }

    [Fact]
    public async Task What_others_changed_for_ever_meanwhile_stays()
    {
        await using var node = await TestNode.Start();
        using var http = ApiPeer.Client(node.Socket);
        node.Become(node.View.Cib, new EpochState.Inactive("no quorum", IsQuorate: false, TimeSpan.Zero));
        foreach (var words in (string[])
            [
                "crm_attribute db -l forever -N n1 -n db-data -v LATEST", "crm_attribute db -l reboot -N n1 -n said -v 1",
            ])
        {
            using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(words.Replace(' ', '\0')));
            using var answer = await http.PostAsync("v1/tool", body);
            Assert.True(answer.IsSuccessStatusCode);
        }

        // Another host took over, and says whose data is old.
        var later = CibChanges.Apply(
            node.View.Cib, new CibChange.SetAttribute("n1", "db-data", "DISCONNECT", IsPermanent: true, "")).Cib;
        node.Become(later, new EpochState.Active(4, ["n1", "n2"], "n2"));
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (var moved = node.NextChange(limit.Token); node.Proposed.Count == 0; moved = node.NextChange(limit.Token))
        {
            if (node.Proposed.Count == 0)
            {
                await moved;
            }
        }

        Assert.Equal("said", Assert.IsType<CibChange.SetAttribute>(Assert.Single(node.Proposed).Change).Name);
        Assert.Equal("DISCONNECT", node.View.Cib.Configuration.Nodes.First(one => one.Name == "n1").Attributes.EffectiveValue("db-data"));
    }
}
