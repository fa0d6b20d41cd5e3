using Ha.Api.Procedures;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

[Collection(nameof(Browser))]
public sealed class ProcedureScreenTests(Browser browser)
{
    [Fact, Requires(Need.Chromium)]
    public async Task A_cluster_stop_needs_consent_shows_its_progress_and_can_be_canceled()
    {
        var cluster = await PaperCluster.Start("""
            cluster.name = shop
            nodes { alpha.id = 1, beta.id = 2 }
            fencing.power { agent = fence_lab, targets = [alpha, beta] }
            resources.web.agent = "systemd:nginx"
            """);
        cluster.Commit(new CibChange.SetProperty("ha-record-feature-level", "3", ""), "alpha");
        await using var open = await OpenPage.Of(cluster, await browser.Open(800, 900, false));
        var page = open.Page;
        await page.GetByRole(AriaRole.Link, new() { Name = "Change" }).ClickAsync();
        await page.GetByLabel("Procedure").SelectOptionAsync("start cluster-stop");
        await page.GetByRole(AriaRole.Button, new() { Name = "Show the effect" }).ClickAsync();
        var start = page.GetByRole(AriaRole.Button, new() { Name = "Start cluster-stop" });
        await Expect(start).ToBeDisabledAsync();
        await Browser.Picture(page, "800-procedure-1-start");
        await page.GetByLabel("I accept these effects").CheckAsync();
        await start.ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the status" }).ClickAsync();

        await Expect(page.GetByRole(AriaRole.Region, new() { Name = "In progress" })).ToContainTextAsync("Stopping all resources");
        await Browser.Picture(page, "800-procedure-2-status");
        await Browser.AssertOpenToAll(page);
        await page.GetByRole(AriaRole.Link, new() { Name = "Cancel cluster-stop" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Cancel cluster-stop" }).ClickAsync();
        Eventually.True(() => Procedure.AllOf(cluster.View.Cib.Configuration) is [{ State: "canceling" }]);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_rolling_restart_shows_each_step_until_it_is_done()
    {
        var cluster = await PaperCluster.Start("""
            cluster.name = shop
            nodes { alpha.id = 1, beta.id = 2 }
            fencing.power { agent = fence_lab, targets = [alpha, beta] }
            resources.web.agent = "systemd:nginx"
            clones.webs.of = web
            """);
        cluster.Commit(new CibChange.SetProperty("ha-record-feature-level", "3", ""), "alpha");
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var (page, progress) = (open.Page, open.Page.GetByRole(AriaRole.Region, new() { Name = "In progress" }));
        await page.Link("Change").ClickAsync();
        await page.GetByLabel("Procedure").SelectOptionAsync("start rolling-restart/webs");
        await page.Button("Show the effect").ClickAsync();
        await page.Button("Start rolling-restart/webs").ClickAsync();
        await page.Link("Show the status").ClickAsync();

        HashSet<string> steps = [];
        while (Procedure.AllOf(cluster.View.Cib.Configuration) is [{ IsActive: true } procedure])
        {
            if (steps.Add(ProcedureRules.TextOf(procedure)))
            {
                await Expect(progress).ToContainTextAsync(ProcedureRules.TextOf(procedure));
                await Browser.Picture(page, "360-procedure-step");
            }

            cluster.Pass(TimeSpan.FromSeconds(20));
            var now = cluster.Now.ToUnixTimeSeconds();
            var input = new HealthInput(cluster.View, PolicyEngine.Plan(cluster.View.Cib, now), now, LocalFacts.None);
            var step = RollingRestart.Kind.Next(input, procedure);
            foreach (var change in step is null ? [] : ProcedureRules.Entries(input, step))
            {
                cluster.Commit(change, "alpha");
            }

            cluster.Settle();
        }

        Assert.Superset(new HashSet<string> { "Stopping webs on alpha.", "Stopping webs on beta." }, steps);
        await Expect(progress).ToBeHiddenAsync();
        await Expect(page.Locator("[data-id=webs]")).ToHaveAttributeAsync("data-where", "alpha, beta");
        Assert.Equal("done", Assert.Single(Procedure.AllOf(cluster.View.Cib.Configuration)).State);
    }
}
