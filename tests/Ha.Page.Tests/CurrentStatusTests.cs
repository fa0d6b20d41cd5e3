using Ha.InformationBase.Model;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>An old status is never shown as the current one, and a new one does not disturb the reader.</summary>
[Collection(nameof(Browser))]
public sealed class CurrentStatusTests(Browser browser)
{
    private const string SetHidden = """
        hidden => {
          Object.defineProperty(document, 'hidden', { value: hidden, configurable: true });
          document.dispatchEvent(new Event('visibilitychange'));
        }
        """;

    [Fact, Requires(Need.Chromium)]
    public async Task On_a_phone_the_panel_and_the_title_show_that_the_node_is_gone()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var (page, panel) = (open.Page, open.Page.GetByRole(AriaRole.Dialog));
        await page.Locator("[data-id=vip] .name").ClickAsync();
        await panel.GetByText("Recent events").ScrollIntoViewIfNeededAsync();
        await cluster.Leave();
        await Expect(panel.GetByRole(AriaRole.Alert)).ToContainTextAsync("may be out of date");
        await Expect(panel.GetByRole(AriaRole.Alert)).ToBeInViewportAsync();
        await Expect(page).ToHaveTitleAsync("UNKNOWN · shop");
        await Browser.Picture(page, "360-stale-panel", isWhole: false);
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator("#verdict")).ToHaveTextAsync("UNKNOWN");
        await Browser.Picture(page, "360-stale-status");
        await Browser.AssertOpenToAll(page);

        await page.Link("Events").ClickAsync();
        await Expect(page.Locator(".stories")).ToContainTextAsync("New events may be missing.");
        await cluster.Return();
        await Expect(page).ToHaveTitleAsync("HEALTHY · shop");
        await Expect(page.Locator(".stories")).Not.ToContainTextAsync("may be missing");
    }

    [Theory, Requires(Need.Chromium)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_tab_that_was_hidden_or_asleep_claims_nothing_until_it_has_a_new_status(bool isHidden)
    {
        var (cluster, page) = (await PaperCluster.Start(Shop.Configuration), await browser.Open());
        await page.Clock.InstallAsync();
        await using var open = await OpenPage.Of(cluster, page);
        await Expect(page).ToHaveTitleAsync("HEALTHY · shop");
        var online = new TaskCompletionSource();
        await page.RouteAsync("**/v1/status*", async route =>
        {
            await online.Task;
            await route.ContinueAsync();
        });
        if (isHidden)
        {
            await page.EvaluateAsync(SetHidden, true);
            await Expect(page).ToHaveTitleAsync("shop");
            await page.EvaluateAsync(SetHidden, false);
        }
        else
        {
            await page.Clock.FastForwardAsync("08:00:00");
        }

        await Expect(page).ToHaveTitleAsync("UNKNOWN · shop");
        await Expect(page.Locator("#verdict")).ToHaveTextAsync("UNKNOWN");
        cluster.Commit(new CibChange.SetAttribute("beta", "standby", "on", true, ""), "ana");
        cluster.Settle();
        online.SetResult();
        await Expect(page.Locator("#verdict")).ToHaveTextAsync("DEGRADED");
        await Expect(page.Locator("#news")).ToBeHiddenAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_group_of_events_stays_open_or_closed_when_events_arrive()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration, TimeSpan.FromMinutes(20));
        void Drain(string node)
        {
            cluster.Pass(TimeSpan.FromMinutes(2));
            cluster.Commit(new CibChange.SetAttribute(node, "standby", "on", true, ""), "ana");
            cluster.Settle();
        }

        Drain("alpha");
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        await open.Page.Link("Events").ClickAsync();
        var groups = open.Page.Locator(".happened");
        await groups.Nth(1).Locator("summary").ClickAsync();
        await groups.Nth(0).Locator("summary").ClickAsync();
        Drain("beta");
        await Expect(groups).ToHaveCountAsync(3);
        Assert.Equal("true,false,true", await groups.EvaluateAllAsync<string>("all => all.map(one => one.open).join()"));
    }

    [Fact, Requires(Need.Chromium)]
    public async Task Skipping_to_the_content_keeps_the_screen()
    {
        await using var open = await OpenPage.Of(await PaperCluster.Start(Shop.Configuration), await browser.Open());
        await open.Page.Link("History").ClickAsync();
        await open.Page.Link("Skip to the content").PressAsync("Enter");
        await Expect(open.Page.GetByRole(AriaRole.Main)).ToBeFocusedAsync();
        Assert.EndsWith("#history", open.Page.Url, StringComparison.Ordinal);
        await Expect(open.Page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("History");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task On_a_phone_a_long_failure_is_shown_once_and_the_remedy_is_in_view()
    {
        var cluster = await PaperCluster.Start($"{Shop.Configuration}\nresources.app.meta.keep-retrying = false");
        cluster.Failure = "the unit failed with result exit-code: nginx: [emerg] unknown directive \"lisen\" in "
            + "/etc/nginx/sites-enabled/shop:12; nginx: configuration file /etc/nginx/nginx.conf test failed";
        cluster.Failing.UnionWith(["start app alpha", "start app beta", "start app gamma"]);
        cluster.Commit(new CibChange.RequestMove("www", null, "", 1), "ana");
        cluster.Settle();
        cluster.Commit(new CibChange.EndMove("www", "it failed"), "alpha");
        cluster.Settle();
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 640));
        var panel = open.Page.GetByRole(AriaRole.Dialog);
        await open.Page.Locator("[data-id=app] .name").ClickAsync();
        var remedy = panel.Locator(".command", new() { HasText = "ha cleanup app" });
        await Expect(panel.Locator(".answer")).ToBeVisibleAsync();
        await Browser.Picture(open.Page, "360-failure-panel", isWhole: false);
        await Expect(remedy).ToBeInViewportAsync();
        Assert.Equal(1, (await panel.InnerTextAsync()).AsSpan().Count("sites-enabled"));
    }
}
