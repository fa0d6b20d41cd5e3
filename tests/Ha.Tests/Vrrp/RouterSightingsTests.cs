using System.Text.Json;
using Ha.Cli.Commands.VirtualRouters;
using Ha.Vrrp.Capture;

namespace Ha.Tests.Vrrp;

public sealed class RouterSightingsTests
{
    public static TheoryData<string> Captures() => [.. GivenCaptures.Names()];

    /// <summary>The captures come with a list of who was active when.</summary>
    [Theory, Requires(Need.VrrpCaptures, Need.Libpcap)]
    [MemberData(nameof(Captures))]
    public void Whoever_becomes_active_is_told(string name)
    {
        using var given = JsonDocument.Parse(
            File.ReadAllText(Path.Combine(GivenCaptures.Folder, "active-router-timeline.json")));
        if (!given.RootElement.TryGetProperty(name, out var routers))
        {
            return;
        }

        var told = Read(GivenCaptures.PathOf(name)).Where(sighting => sighting.Kind == "active").ToList();
        foreach (var router in routers.EnumerateObject())
        {
            var parts = router.Name.Split('/');
            var subject = $"router {parts[2]["vrid".Length..]} (IPv{parts[1][^1]})";
            Assert.Equal(
                router.Value.EnumerateArray().Select(span => span.GetProperty("sender").GetString()),
                told.Where(sighting => sighting.Subject == subject).Select(sighting => sighting.By));
        }
    }

    private static List<Sighting> Read(string path)
    {
        using var source = CaptureSource.Read(path, "", out var error);
        Assert.Equal("", error);
        var sightings = new RouterSightings();
        var told = new List<Sighting>();
        while (source!.Next(out var frame) == CaptureStep.Frame)
        {
            told.AddRange(sightings.OnFrame(frame, source.Link, source.At));
        }

        return told;
    }
}
