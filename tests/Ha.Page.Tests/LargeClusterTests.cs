using System.Text.Json;
using Ha.Api.Replies;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>32 nodes with 1,000 resources stay at hand. What is measured is the processor's time, so that a busy
/// machine counts like an idle one.</summary>
[Collection(nameof(Browser))]
public sealed class LargeClusterTests(Browser browser)
{
    private const int Nodes = 32;
    private const int Resources = 1000;

    [Fact, Requires(Need.Chromium)]
    public async Task One_change_among_a_thousand_resources_costs_a_moment()
    {
        await using var open = await OpenPage.Of(
            await PaperCluster.Start("cluster { name = big }\nnodes { n1 { id = 1 } }"), await browser.Open(1400));
        var page = open.Page;

        // Before the route, because any poll from then on renders all resources.
        var measure = await page.Context.NewCDPSessionAsync(page);
        await measure.SendAsync("Performance.enable", new() { ["timeDomain"] = "threadTicks" });
        var (moved, changed) = (0, new TaskCompletionSource());
        await page.RouteAsync("**/v1/status*", async route =>
        {
            if (route.Request.Url.Contains($"after={moved}", StringComparison.Ordinal))
            {
                await changed.Task;
            }

            await route.FulfillAsync(new() { ContentType = "application/json", Body = Status(moved) });
        });
        open.Cluster.Commit(new Ha.InformationBase.Model.CibChange.SetProperty("x", "1", ""), "ana");
        await Expect(page.Locator(".row")).ToHaveCountAsync(Resources);
        await Browser.Picture(page, "1400-9-large", isWhole: false);
        var first = await Busy(measure);
        await page.Locator(".heads").ScrollIntoViewIfNeededAsync();
        await page.Mouse.WheelAsync(0, 600);
        await Expect(page.Locator("[data-id=service-0012]")).ToBeInViewportAsync();
        await Browser.Picture(page, "1400-9-large-rows", isWhole: false);

        moved = 1;
        changed.SetResult();
        await Expect(page.Locator("[data-id=service-0500]")).ToHaveAttributeAsync("data-where", "node-32");
        var spent = await Busy(measure) - first;
        Console.WriteLine($"RAN: {spent:0.000} s of the page's thread for one change, {first:0.000} s for all");

        // Both in the same run: how busy the machine is counts for both.
        Assert.True(spent < first, $"{spent:0.000} s for one change, after {first:0.000} s for all");

        await page.GetByRole(AriaRole.Searchbox).FillAsync("service-0500");
        await Expect(page.Locator(".row")).ToHaveCountAsync(1);
        await page.SetViewportSizeAsync(360, 800);
        await Browser.AssertFits(page);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task On_a_phone_a_node_of_a_large_cluster_is_drained_and_a_resource_is_explained()
    {
        var cluster = await PaperCluster.Start(
            "cluster { name = big, properties.stonith-enabled = false }\n"
            + string.Concat(Enumerable.Range(1, Nodes).Select(number => $"nodes.node-{number:00}.id = {number}\n"))
            + string.Concat(Enumerable.Range(1, Nodes).Select(number => $"resources.app-{number:00}.agent = \"ocf:lab:app\"\n")));
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var page = open.Page;
        await Expect(page.Locator("[data-id=app-32]")).ToHaveAttributeAsync("data-where", "node-32");
        await page.Locator(".node", new() { HasText = "node-32" }).ClickAsync();
        await page.Link("Drain").ClickAsync();
        await page.Button("Run this command").ClickAsync();
        await page.Link("Show the status").ClickAsync();
        await Expect(page.Locator("[data-id=app-32]")).Not.ToHaveAttributeAsync("data-where", "node-32");
        await Browser.Picture(page, "360-9-large");
        await Browser.AssertFits(page);

        await page.Locator("[data-id=app-32] .name").ClickAsync();
        await Expect(page.Locator("dialog thead th.n")).ToHaveCountAsync(Nodes);
        Assert.True(await page.Locator("dialog").EvaluateAsync<bool>("panel => panel.scrollWidth === panel.clientWidth"));
    }

    [Theory, Requires(Need.Chromium)]
    [InlineData(2, 1280)]
    [InlineData(5, 1280)]
    [InlineData(12, 1280)]
    [InlineData(2, 360)]
    public async Task Long_node_names_are_shown_whole(int count, int width)
    {
        var nodes = Enumerable.Range(1, count)
            .Select(number => $"nodes.\"PRD-Shop-Application-{number:00}.example.com\".id = {number}\n");
        var cluster = await PaperCluster.Start(string.Concat(nodes) + """
            cluster { name = shop, properties.stonith-enabled = false }
            resources.the-shop-of-the-northern-region-and-its-islands.agent = "ocf:lab:shop"
            """);
        await using var open = await OpenPage.Of(cluster, await browser.Open(width));
        await Expect(open.Page.Locator(".node-name b")).ToHaveCountAsync(count);
        await Browser.AssertFits(open.Page);
        await Browser.Picture(open.Page, $"{width}-9-long-names-{count}");
        Assert.Empty(await open.Page.Locator(".node-name b, .heads span, .id").EvaluateAllAsync<string[]>(
            "all => all.filter(one => one.scrollWidth > one.clientWidth + 1 || one.scrollHeight > one.clientHeight + 1).map(one => one.textContent)"));
    }

    // Seconds of the page's own thread.
    private static async Task<double> Busy(ICDPSession measure)
    {
        var metrics = (await measure.SendAsync("Performance.getMetrics"))!.Value.GetProperty("metrics");
        return metrics.EnumerateArray().Where(one => one.GetProperty("name").GetString() is "ScriptDuration" or "LayoutDuration" or "RecalcStyleDuration")
            .Sum(one => one.GetProperty("value").GetDouble());
    }

    private static string Status(int moved) => JsonSerializer.Serialize(
        new StatusReply
        {
            Cluster = "big",
            State = "HEALTHY",
            Node = "node-01",
            Quorate = true,
            Coordinator = "node-01",
            FencingEnabled = true,
            Revision = 7,
            Epoch = 3,
            Attention = [],
            Conditions = [],
            Nodes =
            [
                .. Enumerable.Range(1, Nodes).Select(number => new NodeReply
                {
                    Name = $"node-{number:00}", State = number == 9 ? "drained" : "online", Coordinator = number == 1, Tasks = 31, Note = "",
                }),
            ],
            Resources =
            [
                .. Enumerable.Range(0, Resources).Select(number => new ResourceReply
                {
                    Id = $"service-{number:0000}",
                    Kind = "primitive",
                    Agent = "ocf:lab:service",
                    State = "started",
                    On = [$"node-{(number == 500 && moved > 0 ? Nodes : (number % Nodes) + 1):00}"],
                    SinceSeconds = 86_400 * 3,
                    Failures = "-",
                }),
            ],
            NodesOnline = Nodes,
            NodesTotal = Nodes,
            Transition = "settled",
            Token = $"{moved}",
        },
        ReplyJson.Default.StatusReply);
}
