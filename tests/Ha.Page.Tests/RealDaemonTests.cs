using System.Text.RegularExpressions;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The web UI of a real daemon, whose sessions end and whose agent runs.</summary>
[Collection(nameof(Browser))]
public sealed class RealDaemonTests(Browser browser)
{
    // A password inside a longer value does not become a secret, so the editor must mask it.
    private const string Configuration = """
        cluster { name = shop, properties.fencing-enabled = false }
        resources.app {
          agent = "ocf:lab:app"
          params { ip = 192.0.2.10, login = "password=hunter2" }
          op.monitor.interval = 1s
        }

        """;

    [Fact, Requires(Need.Chromium)]
    public async Task After_a_restart_Back_shows_the_sign_in_form_and_no_old_status()
    {
        await using var daemon = await RealDaemon.Start(Configuration);
        var token = await daemon.Token("ana", "viewer");
        var page = await browser.Open();
        await using var window = page.Context;
        await page.GotoAsync($"{daemon.Address}/#state");
        await page.SignIn(token);
        await Expect(page).ToHaveTitleAsync("HEALTHY · shop");
        await page.Link("Events").ClickAsync();

        await daemon.Restart();
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("Your session has ended.");
        await page.GoBackAsync();
        await Expect(page).ToHaveURLAsync($"{daemon.Address}/#state");
        daemon.BreakService();
        await daemon.Becomes("DOWN");
        await Expect(page.GetByRole(AriaRole.Heading)).ToHaveTextAsync("Sign in");
        Assert.DoesNotMatch("HEALTHY|shop", await page.Everything());
        await Browser.Picture(page, "1280-session-ended");
        await Browser.AssertOpenToAll(page);

        await page.SignIn(token);
        await Expect(page.Locator("#verdict")).ToHaveTextAsync("DOWN");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task The_editor_shows_a_misspelled_agent_and_needs_consent_to_break_or_delete_a_service()
    {
        await using var daemon = await RealDaemon.Start(Configuration);
        var page = await browser.Open();
        await using var window = page.Context;
        await page.GotoAsync(daemon.Address);
        await page.SignIn(await daemon.Token("ana", "admin"));
        await page.OpenEditor();
        var (preview, apply) = (page.Locator(".file .tried"), page.Button("Apply"));

        await page.Editor().FillAsync(Configuration + "\nresources.x.agent = \"ha:vipp\"");
        await page.PreviewFile();
        await Expect(preview).ToContainTextAsync(new Regex("cluster.conf:8:13: on page.*ha:vipp"));

        await page.Editor().FillAsync(Configuration.Replace("ocf:lab:app", "ocf:lab:ap", StringComparison.Ordinal));
        await page.PreviewFile();
        await Expect(preview).ToContainTextAsync("app would run on page, and would fail there");
        await Expect(apply).ToBeDisabledAsync();

        await page.Editor().FillAsync(Configuration.Replace("resources.app", "resources.shop", StringComparison.Ordinal));
        await page.PreviewFile();
        await Expect(apply).ToBeDisabledAsync();
        await Browser.Picture(page, "1280-consent");
        await Browser.AssertOpenToAll(page);
        await page.GetByLabel("Stop and delete app").CheckAsync();
        await apply.ClickAsync();
        await Expect(preview).ToContainTextAsync("The change was accepted.");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task An_admin_gets_the_real_file_after_a_viewer_and_cannot_apply_the_masked_one()
    {
        await using var daemon = await RealDaemon.Start(Configuration);
        var (viewer, admin) = (await daemon.Token("vera", "viewer"), await daemon.Token("ana", "admin"));
        var page = await browser.Open();
        await using var window = page.Context;
        await page.GotoAsync(daemon.Address);
        await page.SignIn(viewer);
        var masked = await page.OpenEditor();
        Assert.Contains("*****", masked, StringComparison.Ordinal);
        await page.Edit("192.0.2.10", "192.0.2.99");
        await page.PreviewFile();
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("This action requires the admin role");

        await daemon.Revoke("vera");
        await page.SignIn(admin);
        var file = await page.OpenEditor();
        Assert.True(file == Configuration, file);
        await page.Editor().FillAsync(masked);
        await page.PreviewFile();
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("'login' of resource app contains *****");
        await Browser.Picture(page, "1280-mask");

        await page.Button("Discard edits and reload").ClickAsync();
        await page.Edit("192.0.2.10", "192.0.2.11");
        await page.PreviewFile();
        await page.Button("Apply").ClickAsync();
        await Eventually.EqualAsync("192.0.2.11 hunter2", () => Task.FromResult(daemon.Starts[^1]));
    }

    [Fact, Requires(Need.Chromium)]
    public async Task An_admin_s_edit_is_hidden_from_the_next_user_and_returns_with_the_admin()
    {
        await using var daemon = await RealDaemon.Start(Configuration);
        var (viewer, admin) = (await daemon.Token("vera", "viewer"), await daemon.Token("ana", "admin"));
        var page = await browser.Open();
        await using var window = page.Context;
        await page.GotoAsync(daemon.Address);
        await page.SignIn(admin);
        await page.OpenEditor();
        await page.Edit("192.0.2.10", "192.0.2.77");
        var edited = await page.Editor().InputValueAsync();

        await daemon.Restart();
        await page.SignIn(viewer);
        Assert.Contains("*****", await page.OpenEditor(), StringComparison.Ordinal);
        Assert.DoesNotMatch(@"hunter2|192\.0\.2\.77", await page.Everything());

        await page.Button("Sign out").ClickAsync();
        await page.SignIn(admin);
        await Expect(page.Editor()).ToHaveValueAsync(edited);
        await Expect(page.Locator("#file-notice")).ToHaveTextAsync("Your unsaved edit was restored.");
    }
}
