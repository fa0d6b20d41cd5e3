using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The editor follows the cluster's revision, and keeps an unsaved edit.</summary>
[Collection(nameof(Browser))]
public sealed class EditorTests(Browser browser)
{
    [Fact, Requires(Need.Chromium)]
    public async Task After_a_rollback_the_editor_has_the_current_file()
    {
        await using var open = await OpenPage.Of(await PaperCluster.Start(Shop.Configuration), await browser.Open());
        var page = open.Page;
        await page.OpenEditor();
        await page.Edit("8080", "8081");
        await page.PreviewFile();
        await page.Button("Apply").ClickAsync();
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("The change was accepted.");

        await page.Link("History").ClickAsync();
        await page.Locator(".revision summary", new() { HasText = "Revision 1" }).ClickAsync();
        await page.Button("Preview rollback to revision 1").ClickAsync();
        await page.Button("Roll back to revision 1").ClickAsync();
        await Expect(page.Locator(".revision")).ToHaveCountAsync(3);
        await page.Link("Change").ClickAsync();
        await Expect(page.Editor()).ToHaveValueAsync(Shop.Configuration);
        await Expect(page.Locator("#file-note")).ToContainTextAsync("Revision 3.");
        await Expect(page.Locator(".file .tried")).ToBeEmptyAsync();
    }

    [Fact, Requires(Need.Chromium)]
    public async Task An_edit_survives_a_reload_and_is_merged_with_that_of_another_admin()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open(360, 740));
        var (page, questions) = (open.Page, new List<string>());
        page.Dialog += async (_, dialog) =>
        {
            questions.Add(dialog.Type);
            await dialog.AcceptAsync();
        };
        await page.OpenEditor();
        await page.Edit("8080", "8081");
        cluster.Apply(Shop.With("192.0.2.10", "192.0.2.11"));
        await Expect(page.Locator("#file-notice")).ToContainTextAsync("the cluster now has revision 2");
        await Expect(page.Locator("#file-notice pre")).ToContainTextAsync("ip = 192.0.2.11");
        await Browser.Picture(page, "360-editor-conflict");
        await Browser.AssertOpenToAll(page);
        await Browser.AssertFits(page);

        await page.ReloadAsync();
        Assert.Equal(["beforeunload"], questions);
        await page.Button("Merge them into my edit").ClickAsync();
        await page.PreviewFile();
        await page.Button("Apply").ClickAsync();
        await Expect(page.Locator(".file .tried")).ToContainTextAsync("The change was accepted.");
        Assert.Matches(@"(?s)192\.0\.2\.11.*8081", cluster.View.Cib.SourceText);
    }

    [Fact, Requires(Need.Chromium)]
    public async Task Contradicting_edits_are_both_kept_and_cannot_be_applied()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await page.OpenEditor();
        await page.Edit("8080", "8081");
        cluster.Apply(Shop.With("8080", "8082"));
        await page.Button("Merge them into my edit").ClickAsync();
        Assert.Matches("<{7} your edit\n.*8081.*\n={7}\n.*8082.*\n>{7}", await page.Editor().InputValueAsync());
        await page.PreviewFile();
        await Expect(page.Locator(".file .advice li.bad").First).ToBeVisibleAsync();
        await Browser.Picture(page, "1280-editor-markers");
    }

    [Fact, Requires(Need.Chromium)]
    public async Task A_lost_answer_is_reported_as_an_unknown_outcome()
    {
        var cluster = await PaperCluster.Start(Shop.Configuration);
        await using var open = await OpenPage.Of(cluster, await browser.Open());
        var page = open.Page;
        await page.OpenEditor();
        await page.Edit("8080", "8081");
        await page.PreviewFile();
        await page.RouteAsync("**/v1/configuration?expectRevision=1&plan=*", async route =>
        {
            await route.FetchAsync();
            await route.AbortAsync("connectionreset");
        });
        await page.Button("Apply").ClickAsync();
        await Expect(page.Locator(".file .tried .well:not(.only-stale)"))
            .ToContainTextAsync("may or may not have taken effect");
        await Expect(page.Locator("#file-notice")).ToHaveTextAsync("Your edit has been applied, and is revision 2.");
        await Browser.Picture(page, "1280-editor-lost");
    }
}
