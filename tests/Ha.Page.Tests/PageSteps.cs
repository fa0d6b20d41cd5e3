using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Ha.Page.Tests;

/// <summary>The steps that many tests take in a page.</summary>
internal static class PageSteps
{
    public static ILocator Button(this IPage page, string name) =>
        page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public static ILocator Link(this IPage page, string name) =>
        page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public static ILocator Editor(this IPage page) => page.Locator("#file");

    /// <summary>Waits for the sign-in form, and signs in.</summary>
    public static async Task SignIn(this IPage page, string token)
    {
        await page.GetByLabel("Token").FillAsync(token);
        await page.Button("Sign in").ClickAsync();
        await Expect(page.Button("Sign out")).ToBeVisibleAsync();
    }

    /// <summary>Opens the editor, which must be closed, and returns the file.</summary>
    public static async Task<string> OpenEditor(this IPage page)
    {
        await page.Link("Change").ClickAsync();
        await page.Locator(".file summary").ClickAsync();
        await Expect(page.Editor()).ToBeEnabledAsync();
        return await page.Editor().InputValueAsync();
    }

    public static async Task Edit(this IPage page, string from, string to) => await page.Editor().FillAsync(
        (await page.Editor().InputValueAsync()).Replace(from, to, StringComparison.Ordinal));

    public static Task PreviewFile(this IPage page) =>
        page.Locator(".file").GetByRole(AriaRole.Button, new() { Name = "Preview" }).ClickAsync();

    /// <summary>Returns all text that a user could find in the tab: markup, fields and storage.</summary>
    public static Task<string> Everything(this IPage page) => page.EvaluateAsync<string>("""
        () => [document.documentElement.outerHTML, JSON.stringify([sessionStorage, localStorage]),
          ...[...document.querySelectorAll('input, textarea')].map(field => field.value)].join()
        """);
}
