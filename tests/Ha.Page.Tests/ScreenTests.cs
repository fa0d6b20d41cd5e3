using Ha.InformationBase.Model;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>Each screen, opened and used by keyboard alone, in a real browser before a cluster that plans.</summary>
[Collection(nameof(Browser))]
public sealed class ScreenTests(Browser browser)
{
    private const string LongName = "a-resource-with-a-name-that-is-far-longer-than-anybody-would-expect-it-to-be";

    private const string Configuration = $$"""
        cluster { name = web }
        nodes { alpha { id = 1 }, beta { id = 2 }, gamma { id = 3 } }
        rsc-defaults { resource-stickiness = 100 }
        fencing { power { agent = fence_lab, targets = [alpha, beta, gamma], params { password = "hidden" } } }
        resources {
          vip { agent = "ocf:lab:vip", op { monitor { interval = 10s } } }
          nginx { agent = "ocf:lab:nginx", op { monitor { interval = 10s } } }
          mail { agent = "ocf:lab:mail", op { monitor { interval = 10s } } }
          {{LongName}} { agent = "ocf:lab:long" }
        }
        groups { www { members = [vip, nginx] } }
        """;

    [Theory, Requires(Need.Chromium)]
    [InlineData(360, false)]
    [InlineData(800, false)]
    [InlineData(1400, true)]
    public async Task The_state_is_told_first_and_every_name_says_why(int width, bool isDark)
    {
        var cluster = await PaperCluster.Start(Configuration);
        LoseBeta(cluster);
        await using var open = await OpenPage.Of(cluster, await browser.Open(width, 900, isDark));
        var (page, name) = (open.Page, $"{width}-{(isDark ? "dark" : "light")}");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("DOWN");
        await Expect(page.Locator(".verdict .lead")).ToHaveTextAsync("mail is down.");
        await Expect(page.Locator(".advice li", new() { HasText = "port 80 is taken by another program" })).ToBeVisibleAsync();
        await Expect(page.Locator(".row", new() { HasText = "vip" })).ToBeVisibleAsync();
        await Browser.Picture(page, $"{name}-1-state");
        await Browser.AssertOpenToAll(page);
        await Browser.AssertFits(page);

        // From the search field, one Tab further is the list; arrows go through it.
        await page.Keyboard.PressAsync("/");
        await Expect(page.GetByRole(AriaRole.Searchbox)).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.PressAsync("End");
        await page.Keyboard.PressAsync("Home");
        await Expect(page.Locator("[data-id=mail] .name")).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        var dialog = page.GetByRole(AriaRole.Dialog);
        await Expect(dialog.Locator(".answer")).ToContainTextAsync("mail");
        await Expect(dialog.Locator(".answer, .causes").GetByText("port 80")).ToContainTextAsync("port 80 is taken by another program");
        await Browser.Picture(page, $"{name}-2-why");
        await Browser.AssertOpenToAll(page);
        await page.Keyboard.PressAsync("Escape");
        await Expect(dialog).ToBeHiddenAsync();
        await Expect(page.Locator("[data-id=mail] .name")).ToBeFocusedAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task What_changes_in_the_cluster_changes_on_the_page()
    {
        var cluster = await PaperCluster.Start(Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("HEALTHY");
        await page.EvaluateAsync("window.isTheSame = true");
        var vip = page.Locator("[data-id=vip]");
        var before = await vip.GetAttributeAsync("data-where");
        cluster.Commit(new CibChange.SetAttribute(before!, "standby", "on", true, "kernel update"), "ana");
        cluster.Settle();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("DEGRADED");
        await Expect(vip).Not.ToHaveAttributeAsync("data-where", before!);
        await Expect(page.Locator(".node", new() { HasText = before })).ToContainTextAsync("drained");

        // The node's program ends and comes back: the page says so, and goes on.
        await cluster.Leave();
        await Expect(page.GetByRole(AriaRole.Status)).ToContainTextAsync("The status below is from");
        await cluster.Return();
        cluster.Commit(new CibChange.SetAttribute(before!, "standby", null, true, ""), "ana");
        cluster.Settle();
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("HEALTHY");
        await Expect(page.GetByRole(AriaRole.Status)).ToBeHiddenAsync();
        Assert.True(await page.EvaluateAsync<bool>("window.isTheSame"));
    }

    [Theory, Requires(Need.Chromium)]
    [InlineData(360, false)]
    [InlineData(800, true)]
    [InlineData(1400, false)]
    [InlineData(1400, true)]
    public async Task A_failover_is_played_again(int width, bool isDark)
    {
        var cluster = await PaperCluster.Start(Configuration, TimeSpan.FromMinutes(20));
        cluster.Pass(TimeSpan.FromMinutes(10));
        var before = cluster.View.Cib;
        LoseBeta(cluster);
        await using var open = await OpenPage.Of(cluster, await browser.Open(width, 900, isDark));
        var page = open.Page;
        await page.Keyboard.PressAsync("2");
        var story = page.Locator(".happened").First;
        await Expect(story).ToContainTextAsync("beta was lost");
        await Expect(page.Locator(".incident").First.Locator("li b"))
            .ToContainTextAsync(["detection", "fencing", "start", "served"]);
        await Browser.Picture(page, $"{width}-{(isDark ? "dark" : "light")}-3-events");
        await Browser.AssertOpenToAll(page);
        await story.Locator(".again").FocusAsync();
        await page.Keyboard.PressAsync("Enter");
        var slider = page.GetByRole(AriaRole.Slider);
        await Expect(page.Locator(".then")).ToHaveTextAsync("The state before the first event.");
        await Expect(page.Locator(".replay .facts")).ToContainTextAsync("3 of 3 nodes");
        var lane = page.Locator(".lanes li", new() { Has = page.GetByText("beta", new() { Exact = true }) });
        await Expect(lane.First).ToContainTextAsync("online → unclean after");
        await Expect(page.Locator(".lanes li", new() { HasText = LongName })).ToContainTextAsync("beta → ");
        await slider.FocusAsync();
        await page.Keyboard.PressAsync("ArrowRight");
        await Expect(page.Locator(".then")).Not.ToHaveTextAsync("The state before the first event.");
        await Browser.Picture(page, $"{width}-{(isDark ? "dark" : "light")}-4-replay");
        await page.Keyboard.PressAsync("End");
        await Expect(page.Locator(".replay .facts")).ToContainTextAsync("2 of 3 nodes");
        await Browser.AssertOpenToAll(page);
        await Browser.AssertFits(page);
        Assert.NotEqual(before, cluster.View.Cib);
    }

    [Theory, Requires(Need.Chromium)]
    [InlineData(360, true)]
    [InlineData(1400, false)]
    public async Task A_change_is_tried_before_it_is_made(int width, bool isDark)
    {
        var cluster = await PaperCluster.Start(Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open(width, 900, isDark));
        var page = open.Page;
        var at = await page.Locator("[data-id=mail]").GetAttributeAsync("data-where");
        await page.Keyboard.PressAsync("3");
        await page.GetByLabel("Resource", new() { Exact = true }).FocusAsync();
        await page.Keyboard.TypeAsync("mail");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator(".line code")).ToHaveTextAsync("ha move mail");
        await Expect(page.Locator("section > .tried")).ToContainTextAsync($"stop mail on {at}");
        Assert.Equal(at, (await PlaceOf(cluster, "mail")));
        await Browser.Picture(page, $"{width}-5-change");
        await Browser.AssertOpenToAll(page);
        await page.GetByRole(AriaRole.Button, new() { Name = "Run this command" }).FocusAsync();
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("The change was accepted.");
        Assert.NotEqual(at, (await PlaceOf(cluster, "mail")));
        await page.Keyboard.PressAsync("1");
        await Expect(page.Locator("[data-id=mail]")).Not.ToHaveAttributeAsync("data-where", at!);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_cluster_file_is_edited_tried_and_applied()
    {
        var cluster = await PaperCluster.Start(Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open(1000));
        var page = open.Page;
        await page.Keyboard.PressAsync("3");
        await page.Locator(".file summary").FocusAsync();
        await page.Keyboard.PressAsync("Enter");
        var file = page.GetByLabel("Configuration file");
        await Expect(file).ToHaveValueAsync(Configuration);
        await file.FillAsync(Configuration.Replace("interval = 10s", "interval = 10", StringComparison.Ordinal));
        var attempt = page.Locator(".file").GetByRole(AriaRole.Button, new() { Name = "Preview" });
        await attempt.PressAsync("Enter");
        await Expect(page.Locator(".file .advice li").First).ToContainTextAsync("Line 6, column");
        await Browser.Picture(page, "1000-6-mistakes");
        await file.FillAsync(Configuration.Replace("groups {", "resources { db { agent = \"ocf:lab:db\" } }\ngroups {", StringComparison.Ordinal));
        await attempt.PressAsync("Enter");
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("start db on");
        await Browser.Picture(page, "1000-7-file");
        await Browser.AssertOpenToAll(page);
        await page.GetByRole(AriaRole.Button, new() { Name = "Apply", Exact = true }).PressAsync("Enter");
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("The change was accepted.");
        Assert.NotNull(await PlaceOf(cluster, "db"));
    }

    [Fact, Requires(Need.Chromium)]
    public async Task Over_the_network_a_token_opens_the_page()
    {
        await using var cluster = await PaperCluster.Start(Configuration);
        await using var server = await ServedPage.Of(cluster, Ha.Daemon.Api.AccessLog.None);
        var (_, token, _) = await cluster.Run("token", "add", "ana", "--state", cluster.Folder);
        var page = await browser.Open(360);
        await page.GotoAsync(server.Address);
        await Expect(page.GetByLabel("Token")).ToBeFocusedAsync();
        await Browser.Picture(page, "360-0-door");
        await Browser.AssertOpenToAll(page);
        await page.Keyboard.TypeAsync("wrong");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("This token is not valid.");
        await Browser.Picture(page, "360-0-door-refused");
        await Expect(page.Locator("#token-help")).ToContainTextAsync("ha token add NAME --role viewer");
        await page.GetByLabel("Token").FillAsync(token.Trim());
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("HEALTHY");

        // He may look and try; the rest is for others.
        await page.Keyboard.PressAsync("3");
        await page.GetByLabel("Resource", new() { Exact = true }).FillAsync("mail");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("This action requires the operator role, and your role is viewer.");
        await page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();
        await Expect(page.GetByLabel("Token")).ToBeVisibleAsync();
        await page.Context.CloseAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task The_cluster_is_rehearsed()
    {
        var cluster = await PaperCluster.Start(Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open(1400));
        var page = open.Page;
        // The same with few runs. On a busy machine even those take their time: everything else comes first.
        await page.RouteAsync("**/v1/rehearsal?runs=*", route => route.ContinueAsync(new() { Url = route.Request.Url.Split('=')[0] + "=3" }));
        await page.Keyboard.PressAsync("4");
        await page.GetByRole(AriaRole.Button, new() { Name = "Run the simulation" }).PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Heading, new() { Name = "Outage by fault" }))
            .ToBeVisibleAsync(new() { Timeout = 300_000 });
        await Expect(page.Locator(".bars li").First).ToBeVisibleAsync();
        await Browser.Picture(page, "1400-8-rehearsal");
        await Browser.AssertOpenToAll(page);
        await page.SetViewportSizeAsync(360, 900);
        await Browser.Picture(page, "360-8-rehearsal");
        await Browser.AssertFits(page);
    }

    private static async Task<string?> PlaceOf(PaperCluster cluster, string resource)
    {
        var (_, text, _) = await cluster.Run("status", resource, "--json");
        return System.Text.Json.JsonElement.Parse(text).GetProperty("resources")[0].GetProperty("on")
            .EnumerateArray().Select(node => node.GetString()).FirstOrDefault();
    }

    // Mail starts nowhere, and beta goes away.
    private static void LoseBeta(PaperCluster cluster)
    {
        foreach (var node in (string[])["alpha", "beta", "gamma"])
        {
            cluster.Failing.Add($"start mail {node}");
        }

        cluster.Commit(new CibChange.RequestMove("mail", null, "it is slow", 1), "ana");
        cluster.Settle();
        cluster.Form(["alpha", "gamma"]);
        cluster.Settle();
    }
}
