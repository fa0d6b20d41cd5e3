using System.Globalization;
using Ha.Actors.Replication;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Keeps the <see cref="EpochMark"/> in /run, as the boot's name and the epoch.</summary>
internal static class EpochMarkFile
{
    /// <summary>A mark that cannot be written is only missing, so that the next daemon waits for its peer.</summary>
    public static EpochMark Open(string runDirectory, string boot)
    {
        var path = Path.Combine(runDirectory, "epoch");
        long? inherited = KernelFile.Read(path).Trim().Split('\n') is [[_, ..] of, var text] && of == boot
            && long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null;
        return new EpochMark(inherited, epoch => KernelFile.TryCreate(path, epoch is null ? "" : $"{boot}\n{epoch}\n"));
    }
}
