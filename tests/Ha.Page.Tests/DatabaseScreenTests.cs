using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>A database on two nodes with a witness.</summary>
[Collection(nameof(Browser))]
public sealed class DatabaseScreenTests(Browser browser)
{
    private const string Configuration = """
        cluster { name = shop }
        nodes { alpha.id = 1, beta.id = 2, gamma { id = 3, witness = true } }
        fencing.power { agent = fence_lab, targets = [alpha, beta] }
        resources.db.agent = "ha:postgresql"
        clones.dbs { of = db, meta.promotable = true }
        """;

    [Fact, Requires(Need.Chromium)]
    public async Task The_servers_show_their_roles_and_follow_a_failover()
    {
        var cluster = await Start();
        var lag = DatabaseView.Find(cluster.View.Cib, "db")!.NameOf(Databases.DatabaseNames.Lag);
        cluster.Commit(new CibChange.SetAttribute("alpha", lag, "30", false, ""), "alpha");
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var servers = open.Page.GetByRole(AriaRole.Region, new() { Name = "Databases" }).Locator("li");
        await Expect(servers).ToHaveTextAsync(["db on alpha: replica; lag 30 s", "db on beta: primary"]);
        await Browser.Picture(open.Page, "360-databases");
        await Browser.AssertOpenToAll(open.Page);
        await Browser.AssertFits(open.Page);

        cluster.Form(["alpha", "gamma"]);
        cluster.Settle();
        await Expect(servers).ToHaveTextAsync(["db on alpha: primary"]);
        await Browser.Picture(open.Page, "360-databases-failover");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_witness_is_offered_for_no_action_and_its_loss_is_shown()
    {
        var cluster = await Start();
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var (page, witness) = (open.Page, open.Page.Locator(".node", new() { HasText = "gamma" }));
        await Expect(witness).ToContainTextAsync("onlinewitness");
        await witness.ClickAsync();
        await Expect(page.Locator(".answer")).ToContainTextAsync("A witness only votes.");
        await Browser.Picture(page, "1280-witness");
        await Expect(page.Locator(".actions a")).ToHaveCountAsync(0);
        cluster.Form(["alpha", "beta"]);
        await Expect(page.Locator(".answer")).ToContainTextAsync("is offline");
        await Expect(page.Locator(".actions a")).ToHaveCountAsync(0);

        await page.Keyboard.PressAsync("Escape");
        await page.Link("Change").ClickAsync();
        await Expect(page.Locator("#to option")).ToHaveTextAsync(["any suitable node", "alpha", "beta"]);
        await Expect(page.Locator("#procedure option", new() { HasText = "Rebuild" })).ToHaveCountAsync(2);
    }

    private static async Task<PaperCluster> Start()
    {
        var cluster = await PaperCluster.Start(Configuration);
        cluster.Commit(new CibChange.SetAttribute("beta", "master-db", "100", false, ""), "beta");
        cluster.Commit(new CibChange.SetAttribute("alpha", "master-db", "50", false, ""), "alpha");
        cluster.Settle();
        return cluster;
    }
}
