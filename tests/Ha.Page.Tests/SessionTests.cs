using System.Text.RegularExpressions;
using Ha.Daemon.Api;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>A page belongs to one session, and ends with it.</summary>
[Collection(nameof(Browser))]
public sealed class SessionTests(Browser browser)
{
    [Theory, Requires(Need.Chromium)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_tab_never_goes_on_under_the_session_of_another_user(bool isNotified)
    {
        await using var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var server = await ServedPage.Of(cluster, AccessLog.None);
        var first = await browser.Open();
        await using var window = first.Context;
        if (!isNotified)
        {
            // A frozen tab gets no message from the others. Only the session's tag then tells two admins apart.
            await first.AddInitScriptAsync("BroadcastChannel.prototype.addEventListener = () => {}");
        }

        await first.GotoAsync(server.Address);
        await first.SignIn(await cluster.Token("ana", "admin"));
        await first.OpenEditor();
        await first.Edit("8080", "7777");
        var stale = (await first.RunAndWaitForRequestAsync(first.PreviewFile, "**/v1/configuration*")).Headers;

        var second = await window.NewPageAsync();
        await second.GotoAsync(server.Address);
        await second.Button("Sign out").ClickAsync();
        await second.SignIn(await cluster.Token("bo", "admin"));
        Assert.Equal(401, await second.EvaluateAsync<int>(
            "tag => fetch('/v1/status', { headers: { 'X-Ha-Page': '1', 'X-Ha-Session': tag } }).then(r => r.status)",
            stale["x-ha-session"]));
        cluster.Apply(Shop.With("192.0.2.10", "192.0.2.11"));
        await Expect(first.Locator("#guest span, .door h1")).ToHaveTextAsync(
            new Regex(isNotified ? "token bo" : "token bo|Sign in"));
        Assert.DoesNotContain("port = 7777", await first.Everything(), StringComparison.Ordinal);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_sign_out_holds_although_its_request_is_lost_and_another_is_in_flight()
    {
        await using var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var server = await ServedPage.Of(cluster, AccessLog.None);
        var page = await browser.Open();
        await using var window = page.Context;
        await page.GotoAsync($"{server.Address}/#change");
        await page.SignIn(await cluster.Token("ana", "admin"));
        await page.RouteAsync("**/v1/configuration", _ => Task.CompletedTask);
        await page.RouteAsync("**/session", route => route.AbortAsync(), new() { Times = 1 });
        await page.RunAndWaitForRequestAsync(() => page.Locator(".file summary").ClickAsync(), "**/v1/configuration");
        await page.Button("Sign out").ClickAsync();
        await Expect(page.GetByLabel("Token")).ToBeVisibleAsync();
        Assert.DoesNotMatch("hunter2|shop", await page.Everything());
        Assert.Empty(await window.CookiesAsync());
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_page_is_empty_in_the_back_forward_cache_and_loaded_again_from_it()
    {
        await using var open = await OpenPage.Of(await PaperCluster.Start(Shop.Configuration), await browser.Open());
        var page = open.Page;
        await page.OpenEditor();

        // Playwright turns that cache off, so these are the events that it would cause.
        await page.EvaluateAsync("dispatchEvent(new PageTransitionEvent('pagehide', { persisted: true }))");
        Assert.DoesNotMatch("hunter2|shop", await page.Everything());
        await page.EvaluateAsync("setTimeout(() => dispatchEvent(new PageTransitionEvent('pageshow', { persisted: true })))");
        await Expect(page).ToHaveTitleAsync("HEALTHY · shop");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_revoked_token_ends_the_page_and_is_refused_with_an_error()
    {
        await using var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var server = await ServedPage.Of(cluster, AccessLog.None);
        var (token, page) = (await cluster.Token("ana", "admin"), await browser.Open(360, 740));
        await using var window = page.Context;
        await page.GotoAsync(server.Address);
        await page.SignIn(token);
        await page.Locator("[data-id=vip] .name").ClickAsync();
        await cluster.Run("token", "remove", "ana", "--state", cluster.Folder);
        await page.GetByLabel("Token").FillAsync(token);
        await Expect(page.GetByRole(AriaRole.Dialog)).ToBeHiddenAsync();
        await page.Button("Sign in").ClickAsync();
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("has expired or was revoked");
        await Expect(page.GetByLabel("Token")).ToHaveAttributeAsync("aria-invalid", "true");
    }
}
