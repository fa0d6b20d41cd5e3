using Ha.InformationBase.Records;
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
        cluster.Commit(new InformationBase.Model.CibChange.SetProperty("ha-record-feature-level", "3", ""), "alpha");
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
}
