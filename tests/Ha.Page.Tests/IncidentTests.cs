using Ha.InformationBase.Model;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>What an administrator needs from the web UI during an outage.</summary>
[Collection(nameof(Browser))]
public sealed class IncidentTests(Browser browser)
{
    private const string Configuration = """
        cluster { name = shop }
        nodes { alpha { id = 1 }, beta { id = 2 } }
        rsc-defaults { resource-stickiness = 100 }
        fencing { power { agent = fence_lab, targets = [alpha, beta], params { password = "hunter2" } } }
        resources {
          vip { agent = "ocf:lab:vip", params { ip = 192.0.2.10 }, op { monitor { interval = 10s, timeout = 20s } } }
          nginx { agent = "ocf:lab:nginx", op { monitor { interval = 10s } } }
        }
        groups { www { members = [vip, nginx] } }
        """;

    [Theory, Requires(Need.Chromium)]
    [InlineData(360)]
    [InlineData(1400)]
    public async Task After_a_failed_fencing_an_operator_confirms_that_the_node_is_off(int width)
    {
        var cluster = await PaperCluster.Start(Configuration);
        cluster.Commit(new CibChange.RequestMove("www", "beta", "", 1), "ana");
        cluster.Settle();
        cluster.FailToFence("beta", "power: Unable to connect/login to fencing device");
        await using var open = await OpenPage.Of(cluster, await browser.Open(width));
        var page = open.Page;
        await Expect(page.Locator(".advice li").First).ToContainTextAsync("Unable to connect/login");
        await Expect(page.Locator(".advice li")).ToHaveCountAsync(1);
        await Browser.Picture(page, $"{width}-incident-1-status");

        await page.Keyboard.PressAsync("5");
        await Expect(page.Locator(".fencings li")).ToContainTextAsync("Fencing of beta (reboot): failed");
        await Browser.Picture(page, $"{width}-incident-2-history");
        await Browser.AssertFits(page);

        await page.Keyboard.PressAsync("1");
        await page.Locator(".node", new() { HasText = "beta" }).First.ClickAsync();
        await Expect(page.Locator(".details").First).ToContainTextAsync("Fence devicespower");
        await Expect(page.Locator(".story li", new() { HasText = "start vip on beta" })).ToHaveCountAsync(1);
        await Browser.Picture(page, $"{width}-incident-3-node", isWhole: false);
        await page.GetByRole(AriaRole.Link, new() { Name = "Confirm powered off" }).ClickAsync();
        var run = page.GetByRole(AriaRole.Button, new() { Name = "Run this command" });
        await Expect(run).ToBeDisabledAsync();
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("start vip on alpha");
        await Browser.Picture(page, $"{width}-incident-4-confirm");
        await Browser.AssertFits(page);
        await page.GetByLabel("I have verified that beta is powered off").CheckAsync();
        await run.ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Show the status" }).ClickAsync();
        await Expect(page.Locator("[data-id=vip]")).ToHaveAttributeAsync("data-where", "alpha");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_resource_panel_shows_the_configuration_and_fail_counts_but_no_secret()
    {
        var cluster = await PaperCluster.Start(Configuration);
        var other = cluster.View.Cib.Status.Find("alpha")!.History.Any(history =>
            history.ResourceId == "vip" && history.Entries.Any(entry => entry.Operation == "start")) ? "beta" : "alpha";
        cluster.Failing.Add($"start vip {other}");
        cluster.Commit(new CibChange.RequestMove("www", other, "", 1), "ana");
        cluster.Settle();
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        var panel = page.GetByRole(AriaRole.Dialog);
        await page.Locator("[data-id=vip] .name").ClickAsync();
        await Expect(panel.Locator("dd")).ToContainTextAsync(
            ["ocf:lab:vip", "www", "192.0.2.10", "every 10 s, timeout 20s", "INFINITY, last failure"]);
        await Expect(panel).ToContainTextAsync($"start of vip on {other}");
        await panel.GetByRole(AriaRole.Button, new() { Name = "Load the last lines" }).ClickAsync();
        await Expect(panel.Locator(".journal")).ToContainTextAsync("No journal has a line about vip.");
        await Browser.Picture(page, "1280-incident-5-resource", isWhole: false);
        await Browser.AssertOpenToAll(page);

        await page.Keyboard.PressAsync("Escape");
        await page.Locator("[data-id=power] .name").ClickAsync();
        await Expect(panel.Locator("dt", new() { HasText = "password" })).ToBeVisibleAsync();
        await Expect(panel).Not.ToContainTextAsync("hunter2");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_resource_is_restarted_from_its_panel()
    {
        var cluster = await PaperCluster.Start(Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await page.Locator("[data-id=nginx] .name").ClickAsync();
        await page.GetByRole(AriaRole.Link, new() { Name = "Restart" }).ClickAsync();
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("stop nginx on");
        Assert.Empty(RestartRequests.Of(cluster.View.Cib.Configuration));
        await page.GetByRole(AriaRole.Button, new() { Name = "Run this command" }).ClickAsync();
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("The change was accepted.");
        Assert.Equal("nginx", Assert.Single(RestartRequests.Of(cluster.View.Cib.Configuration)).Id);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_rollback_is_previewed_and_refused_if_the_configuration_changed_meanwhile()
    {
        var cluster = await PaperCluster.Start(Configuration);
        Apply(cluster, "192.0.2.11");
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await Expect(page.Locator("[data-id=vip]")).ToBeVisibleAsync();
        await page.Keyboard.PressAsync("5");
        var current = page.Locator(".revision").First;
        await current.Locator("summary").ClickAsync();
        await Expect(current.Locator(".changes")).ToContainTextAsync("192.0.2.10 → 192.0.2.11");

        var first = page.Locator(".revision").Last;
        await first.Locator("summary").ClickAsync();
        await first.Locator(".rollback").ClickAsync();
        await Expect(first.Locator(".tried")).ToContainTextAsync("192.0.2.11 → 192.0.2.10");
        await Browser.Picture(page, "1280-incident-6-rollback");
        await Browser.AssertOpenToAll(page);

        Apply(cluster, "192.0.2.12");
        await Expect(page.Locator(".revision")).ToHaveCountAsync(3);
        await first.Locator("button.main").ClickAsync();
        await Expect(first.Locator(".well.bad")).ToBeVisibleAsync();
        Assert.Contains("192.0.2.12", cluster.View.Cib.SourceText, StringComparison.Ordinal);

        await first.Locator(".rollback").ClickAsync();
        await Expect(first.Locator(".tried")).ToContainTextAsync("192.0.2.12 → 192.0.2.10");
        await first.Locator("button.main").ClickAsync();
        await Expect(first.Locator(".well.good")).ToBeVisibleAsync();
        Assert.Equal(Configuration, cluster.View.Cib.SourceText);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_viewer_previews_a_rollback_but_cannot_run_it()
    {
        await using var cluster = await PaperCluster.Start(Configuration);
        Apply(cluster, "192.0.2.11");
        await using var server = await ServedPage.Of(cluster, Ha.Daemon.Api.AccessLog.None);
        var (_, token, _) = await cluster.Run("token", "add", "ana", "--state", cluster.Folder);
        var page = await browser.Open();
        await page.GotoAsync($"{server.Address}/#history");
        await page.GetByLabel("Token").FillAsync(token.Trim());
        await page.Keyboard.PressAsync("Enter");
        var first = page.Locator(".revision").Last;
        await first.Locator("summary").ClickAsync();
        await first.Locator(".rollback").ClickAsync();
        await Expect(first.Locator(".tried")).ToContainTextAsync("This action requires the admin role");
        Assert.Equal(403, await page.EvaluateAsync<int>(
            "fetch('/v1/revisions/1/rollback', { method: 'POST', headers: { 'X-Ha-Page': '1' } }).then(r => r.status)"));
        await page.Context.CloseAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task The_since_column_advances_between_events()
    {
        var cluster = await PaperCluster.Start(Configuration, TimeSpan.Zero);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var since = open.Page.Locator("[data-id=vip] .since");
        await Expect(since).ToContainTextAsync(" s");
        await Expect(since).Not.ToHaveTextAsync((await since.TextContentAsync())!);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_page_whose_node_is_silent_links_to_another_and_later_shows_a_plain_sign_in_form()
    {
        await using var cluster = await PaperCluster.Start(Configuration);
        foreach (var name in cluster.View.LinkMembers.Take(2))
        {
            cluster.Commit(new CibChange.SetAttribute(name, "#web-url", $"https://{name}.invalid/", false, ""), name);
        }

        await using var server = await ServedPage.Of(cluster, Ha.Daemon.Api.AccessLog.None);
        var (_, token, _) = await cluster.Run("token", "add", "ana", "--state", cluster.Folder);
        var page = await browser.Open();
        await page.GotoAsync(server.Address);
        await page.GetByLabel("Token").FillAsync(token.Trim());
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#verdict")).ToBeVisibleAsync();

        // Requests get no answer, as after a loss of power.
        var isSilent = true;
        await page.RouteAsync("**/v1/**", route => isSilent ? Task.CompletedTask : route.ContinueAsync());
        await Expect(page.Locator("#news a")).ToHaveAttributeAsync(
            "href", $"https://{cluster.View.LinkMembers[1]}.invalid/");

        await page.Context.ClearCookiesAsync();
        isSilent = false;
        await Expect(page.GetByLabel("Token")).ToBeVisibleAsync();
        await Expect(page.Locator("#news")).ToBeHiddenAsync();
        await page.Context.CloseAsync();
    }

    private static void Apply(PaperCluster cluster, string address) =>
        cluster.Apply(Configuration.Replace("192.0.2.10", address, StringComparison.Ordinal));
}
