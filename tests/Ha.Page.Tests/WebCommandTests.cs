using System.Diagnostics;
using System.Net;
using Ha.Api.Views;

namespace Ha.Page.Tests;

/// <summary>`ha web`, the program itself.</summary>
public sealed class WebCommandTests
{
    [Fact]
    public async Task It_prints_an_address_and_ends_with_Ctrl_C()
    {
        await using var cluster = await PaperCluster.Start("cluster { name = web }\nnodes { alpha { id = 1 } }");

        // Tests that a shell runs in the background ignore Ctrl-C, and so would the program.
        using var program = Process.Start(new ProcessStartInfo(
            "/usr/bin/env",
            ["--default-signal=INT", Path.Combine(AppContext.BaseDirectory, "ha"), "web", "--no-browser", "--socket", cluster.Socket])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var address = new Uri((await program.StandardOutput.ReadLineAsync())!);
        Assert.True(address.IsLoopback);
        using var http = new HttpClient();
        Assert.Contains("<main", await http.GetStringAsync(address), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Add("X-Ha-Page", "1");
        using var answer = await http.PostAsync(new Uri(address, "/session"), new StringContent(address.Fragment["#key=".Length..]));
        Assert.Equal(HttpStatusCode.NoContent, answer.StatusCode);

        // Somebody's browser still waits for news.
        var waiting = http.GetAsync(new Uri(address, "/v1/status?after=" + StatusView.TokenOf(cluster.View)));
        using var interrupt = Process.Start("kill", ["-INT", $"{program.Id}"]);
        await program.WaitForExitAsync();
        Assert.Equal(0, program.ExitCode);
        Assert.Contains("Press Ctrl-C", await program.StandardError.ReadToEndAsync(), StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<Exception>(async () => (await waiting).EnsureSuccessStatusCode());
    }
}
