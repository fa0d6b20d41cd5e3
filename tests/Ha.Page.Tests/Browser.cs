using System.Text.Json;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;

namespace Ha.Page.Tests;

/// <summary>Chromium as it is installed here, for all tests of a run.</summary>
public sealed class Browser : IAsyncLifetime
{
    private const int MostFrames = 100;

    private static readonly string? s_program = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':')
        .SelectMany(folder => new[] { "chromium", "chromium-browser", "google-chrome" }, Path.Combine)
        .FirstOrDefault(File.Exists);

    // Whoever works on the page wants to see what a test saw.
    private static readonly string? s_album = Environment.GetEnvironmentVariable("HA_PAGE_ALBUM");

    // And wants to see his changes without building anything.
    private static readonly string? s_files = Environment.GetEnvironmentVariable("HA_PAGE_FILES");

    // Playwright's own limit of 5 s would make each wait a test of the machine's speed.
    private static readonly float s_timeoutMs = (float)Eventually.Limit.TotalMilliseconds;

    private IPlaywright? _driver;
    private IBrowser? _browser;

    public async Task InitializeAsync()
    {
        Assertions.SetDefaultExpectTimeout(s_timeoutMs);
        if (s_program is not null)
        {
            _driver = await Playwright.CreateAsync();
            _browser = await _driver.Chromium.LaunchAsync(new BrowserTypeLaunchOptions
            {
                ExecutablePath = s_program,
                Args =
                [
                    "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                    "--disable-component-update", "--disable-sync",
                ],
            });
        }
    }

    public async Task DisposeAsync()
    {
        if (_browser is not null)
        {
            await _browser.DisposeAsync();
        }

        _driver?.Dispose();
    }

    /// <summary>A window of a browser that knows nothing yet. What its console complains of fails the test.</summary>
    public async Task<IPage> Open(int width = 1280, int height = 900, bool isDark = false)
    {
        var context = await _browser!.NewContextAsync(new BrowserNewContextOptions
        {
            ViewportSize = new ViewportSize { Width = width, Height = height },
            ColorScheme = isDark ? ColorScheme.Dark : ColorScheme.Light,
            ReducedMotion = ReducedMotion.Reduce,
            IgnoreHTTPSErrors = true,
        });
        context.SetDefaultTimeout(s_timeoutMs);
        if (s_files is not null)
        {
            await context.RouteAsync("**/*.{js,css}", route => route.FulfillAsync(new RouteFulfillOptions
            {
                Path = Path.Combine(s_files, Path.GetFileName(new Uri(route.Request.Url).AbsolutePath)),
            }));
        }

        return await context.NewPageAsync();
    }

    /// <summary>Nobody has to scroll sideways. The picture takes the width that it has one frame after a change of the
    /// window's, and a busy machine draws few.</summary>
    public static async Task AssertFits(IPage page)
    {
        for (var frame = 0; !await page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth === innerWidth"); frame++)
        {
            Assert.True(frame < MostFrames, "the page is wider than its window");
            await page.EvaluateAsync("() => new Promise(done => requestAnimationFrame(() => done()))");
        }
    }

    /// <summary>Nothing here keeps anybody out, by the rules that a program can check.</summary>
    public static async Task AssertOpenToAll(IPage page)
    {
        var found = await page.RunAxe();
        Assert.True(
            found.Violations.Length == 0,
            string.Join('\n', found.Violations.Select(one =>
                $"{one.Id}: {one.Help}: {string.Join(" | ", one.Nodes.Take(4).Select(node => $"{node.Html} {JsonSerializer.Serialize(node.Any.Select(check => check.Message))}"))}")));
    }

    /// <summary>A picture of a page, for whoever asked for an album.</summary>
    public static async Task Picture(IPage page, string name, bool isWhole = true)
    {
        if (s_album is not null)
        {
            await page.ScreenshotAsync(new PageScreenshotOptions { Path = Path.Combine(s_album, $"{name}.png"), FullPage = isWhole });
        }
    }
}

/// <summary>One browser for all.</summary>
[CollectionDefinition(nameof(Browser))]
public sealed class BrowserCollection : ICollectionFixture<Browser>;
