using Ha.Api;
using Ha.Daemon.Web;
using Microsoft.AspNetCore.Builder;
using Microsoft.Playwright;

namespace Ha.Page.Tests;

/// <summary>The page of a cluster, as `ha web` serves it, open in a browser.</summary>
internal sealed class OpenPage : IAsyncDisposable
{
    private readonly NodeClient _client;
    private readonly WebApplication _app;

    private OpenPage(PaperCluster cluster, NodeClient client, WebApplication app, IPage page)
    {
        (Cluster, _client, _app, Page) = (cluster, client, app, page);
        page.Console += (_, said) =>
        {
            // A refusal of the node is in the console, too, and on the page in words.
            if (said.Type == "error" && !said.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
            {
                Complaints.Add($"{said.Text} {said.Location}");
            }
        };
        page.PageError += (_, error) => Complaints.Add(error);
    }

    public PaperCluster Cluster { get; }

    public IPage Page { get; }

    /// <summary>What the browser's console says is wrong.</summary>
    public List<string> Complaints { get; } = [];

    public static async Task<OpenPage> Of(PaperCluster cluster, IPage page)
    {
        var client = new NodeClient(cluster.Socket, TimeSpan.FromSeconds(35));
        var (app, entrance) = await WebUiApp.StartOnLoopback(client, 0, TimeProvider.System, CancellationToken.None);
        var open = new OpenPage(cluster, client, app, page);
        await page.GotoAsync(entrance.Address);
        await Assertions.Expect(page.Locator("nav a").First).ToBeVisibleAsync();
        return open;
    }

    public async ValueTask DisposeAsync()
    {
        await Page.Context.CloseAsync();
        await _app.DisposeAsync();
        _client.Dispose();
        await Cluster.DisposeAsync();
        Assert.Empty(Complaints);
    }
}
