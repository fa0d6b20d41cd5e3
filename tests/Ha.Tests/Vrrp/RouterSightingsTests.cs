using System.Text.Json;
using Ha.Vrrp.Capture;

namespace Ha.Tests.Vrrp;

public sealed class RouterSightingsTests
{
    public static TheoryData<string> Captures() => [.. GivenCaptures.Names()];

    /// <summary>The captures come with a list of who was active when.</summary>
    [Theory, Requires(Need.VrrpCaptures)]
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
        var bytes = File.ReadAllBytes(path);
        var (capture, error) = PacketCapture.Read(bytes);
        Assert.Equal("", error);
        var sightings = new RouterSightings();
        var told = new List<Sighting>();
        foreach (var frame in capture!.Frames)
        {
            told.AddRange(sightings.OnFrame(
                bytes.AsSpan(frame.At, frame.Length), capture.Link, TimeSpan.FromTicks(frame.TimeNs / 100)));
        }

        return told;
    }
}
