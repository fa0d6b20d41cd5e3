using System.Diagnostics;
using Ha.Daemon.Api;

namespace Ha.Tests.Node;

/// <summary>Who gets to the folder of the node's socket.</summary>
public sealed class SocketFolderTests
{
    [Theory, Requires(Need.Root, Need.HaclientGroup)]
    [InlineData("750", "haclient")]     // as systemd makes it for the unit
    [InlineData("", "haclient")]        // not there yet
    [InlineData("700", "root")]         // its owner's alone
    [InlineData("755", "root")]         // open to all
    public async Task Our_group_is_let_in_whoever_made_the_folder(string mode, string group)
    {
        var place = Directory.CreateTempSubdirectory("ha-folder-");
        var folder = Path.Combine(place.FullName, "ha");
        if (mode.Length > 0)
        {
            Directory.CreateDirectory(folder, (UnixFileMode)Convert.ToInt32(mode, 8));
        }

        ApiServer.PrepareDirectory(Path.Combine(folder, "api.sock"));
        using var stat = Process.Start(
            new ProcessStartInfo("/usr/bin/stat", ["-c", "%G", folder]) { RedirectStandardOutput = true })!;
        Assert.Equal(group, (await stat.StandardOutput.ReadToEndAsync()).Trim());
        place.Delete(recursive: true);
    }
}
