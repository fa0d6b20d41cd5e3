using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The load balancers on the status screen.</summary>
[Collection(nameof(Browser))]
public sealed class BalancerScreenTests(Browser browser)
{
    private const string Configuration = """
        cluster { name = web }
        nodes { alpha { id = 1 }, beta { id = 2 } }
        fencing { power { agent = fence_lab, targets = [alpha, beta] } }
        resources.www {
          agent = "ha:balancer"
          params { listen = "192.0.2.100:80", servers = "a.address = 192.0.2.21, b.address = 192.0.2.22" }
        }
        clones.www-clone.of = www
        """;

    [Fact, Requires(Need.Chromium)]
    public async Task Each_server_shows_why_it_is_out_and_can_be_drained()
    {
        var cluster = await PaperCluster.Start(Configuration);
        var report = new BalancerReport(
            "www", "alpha", "192.0.2.100:80/tcp", "full-nat", true, "",
            [new("a", "192.0.2.21:80", 1, "in", ""), new("b", "192.0.2.22:80", 1, "failing", "GET /<b> returned status 503")]);
        cluster.Commit(new CibChange.SetAttribute("alpha", BalancerReport.AttributeOf("www"), report.ToText(), false, ""), "alpha");
        await using var open = await OpenPage.Of(cluster, await browser.Open(800, 900, false));
        var section = open.Page.GetByRole(AriaRole.Region, new() { Name = "Load balancers" });
        await Expect(section).ToContainTextAsync("alpha has the address");
        await Expect(section).ToContainTextAsync("b: failing; GET /<b> returned status 503");
        await Browser.Picture(open.Page, "800-balancers");
        await Browser.AssertOpenToAll(open.Page);

        await section.GetByRole(AriaRole.Link, new() { Name = "Preview drain of a" }).PressAsync("Enter");
        await open.Page.GetByLabel("Reason").FillAsync("upgrade");
        await open.Page.Keyboard.PressAsync("Enter");
        await Expect(open.Page.Locator(".line code")).ToHaveTextAsync("ha balancer drain www a --reason upgrade");
        await open.Page.Button("Run this command").PressAsync("Enter");
        await Eventually.TrueAsync(() => Task.FromResult(MetaAttributes.Of(cluster.View.Cib.Configuration, "www", "drained-a") == "true"));
    }
}
