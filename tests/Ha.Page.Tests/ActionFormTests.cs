using System.Globalization;
using Ha.InformationBase.Model;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The form that previews and runs a command.</summary>
[Collection(nameof(Browser))]
public sealed class ActionFormTests(Browser browser)
{
    [Fact, Requires(Need.Chromium)]
    public async Task A_reason_belongs_to_one_command_and_a_move_names_its_target()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await page.Locator("[data-id=www] .name").ClickAsync();
        await page.Link("Move").ClickAsync();
        await Expect(page.Locator("#to option:checked")).ToHaveTextAsync("any suitable node");
        await page.GetByLabel("Reason").FillAsync("it is slow");
        await page.Keyboard.PressAsync("Enter");
        await page.Button("Run this command").ClickAsync();
        await page.Link("Show the status").ClickAsync();

        await page.Locator(".node", new() { HasText = "beta" }).ClickAsync();
        await page.Link("Drain").ClickAsync();
        await page.Button("Run this command").ClickAsync();
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("The change was accepted.");
        Assert.Equal(
            ["it is slow", ""],
            cluster.EventsAfter(0).Where(item => item.Kind == "config").TakeLast(2).Select(item => item.Why ?? ""));

        await page.EvaluateAsync("location.hash = 'change/ha move www --to beta'");
        await Expect(page.GetByLabel("Target node")).ToHaveValueAsync("beta");
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("www cannot move to beta: beta is drained");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_command_is_refused_if_its_effects_are_no_longer_those_of_the_preview()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var (page, result) = (open.Page, open.Page.Locator("section > .tried"));
        await page.EvaluateAsync("location.hash = 'change/ha node drain gamma'");
        await Expect(result).ToContainTextAsync("Nothing would be started, stopped or moved.");

        cluster.Commit(new CibChange.RequestMove("www", "gamma", "", cluster.Now.ToUnixTimeSeconds()), "bo");
        cluster.Settle();
        await page.Button("Run this command").ClickAsync();
        await Expect(result).ToContainTextAsync("The cluster has changed since the preview");
        Assert.Null(cluster.View.Cib.Configuration.Nodes[2].Attributes.EffectiveValue("standby"));
    }

    [Fact, Requires(Need.Chromium)]
    public async Task Simulate_predicts_the_loss_of_the_chosen_hosts()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration + "\nconstraints.location.home { rsc = www, node = alpha, score = 9 }");
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var (page, loss) = (open.Page, open.Page.GetByRole(AriaRole.Region, new() { Name = "Loss of hosts" }));
        await page.Link("Simulate").ClickAsync();
        await loss.GetByLabel("alpha").CheckAsync();
        await Expect(loss).ToContainTextAsync("www would fail over from alpha to ");
        await Browser.Picture(page, "1280-loss");

        cluster.Commit(new CibChange.SetAttribute("beta", "standby", "on", IsPermanent: true, ""), "bo");
        cluster.Commit(new CibChange.SetAttribute("gamma", "standby", "on", IsPermanent: true, ""), "bo");
        cluster.Settle();
        await Expect(loss).ToContainTextAsync("www would be down.");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_late_preview_is_dropped_and_a_change_without_an_answer_says_so()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var (page, held) = (open.Page, new TaskCompletionSource<IRoute>());
        await page.RouteAsync("**/v1/act", route => held.SetResult(route), new() { Times = 1 });
        await page.EvaluateAsync("location.hash = 'change/ha stop vip'");
        var late = await held.Task;
        await page.GetByLabel("Resource", new() { Exact = true }).FillAsync("app");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("stop app");
        await page.RunAndWaitForRequestFinishedAsync(
            () => late.ContinueAsync(), new() { Predicate = request => request == late.Request });

        await page.RouteAsync("**/v1/act?plan=*", _ => Task.CompletedTask);
        var sent = await page.RunAndWaitForRequestAsync(() => page.Button("Run this command").ClickAsync(), "**/v1/act?plan=*");
        Assert.Equal("""["stop","app"]""", sent.PostData);
        await cluster.Leave();
        await Expect(page.GetByText("may or may not have taken effect")).ToBeVisibleAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_node_is_fenced_after_consent_and_the_history_uses_the_host_s_clock()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        cluster.HostOffsetSeconds = 2;
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var page = open.Page;
        await page.Locator(".node", new() { HasText = "beta" }).ClickAsync();
        await page.Link("Fence").ClickAsync();
        await Expect(page.Button("Run this command")).ToBeDisabledAsync();
        await Browser.Picture(page, "360-fence");
        Assert.Empty(cluster.View.Cib.Status.Fencing);
        await page.GetByRole(AriaRole.Checkbox, new() { Name = "Fence beta" }).CheckAsync();
        await page.Button("Run this command").ClickAsync();
        await Expect(page.Locator("section > .tried")).ToContainTextAsync("The change was accepted.");

        var request = Assert.Single(cluster.View.Cib.Status.Fencing);
        await page.Link("History").ClickAsync();
        await Expect(page.Locator(".fencings li")).ToContainTextAsync("Fencing of beta (reboot): pending");
        cluster.Commit(
            new CibChange.RecordFencing(
                request.Id, FencingState.Succeeded, "power", "", request.RequestedAt + 1),
            "alpha");
        await Expect(page.Locator(".fencings li")).ToContainTextAsync("Fencing of beta (reboot): succeeded");
        var at = DateTimeOffset.FromUnixTimeSeconds(request.RequestedAt + 2).ToString("s", CultureInfo.InvariantCulture);
        await Expect(page.Locator(".fencings time")).ToHaveAttributeAsync("datetime", $"{at}Z");
        Assert.Contains(at, (await cluster.Run("fence", "history", "--json")).Out, StringComparison.Ordinal);
    }
}
