using System.Globalization;
using Ha.Actors.Fencing.Fencer;
using Ha.Api;
using Ha.Resources.Linux;

namespace Ha.Daemon.Hosting;

/// <summary>Keeps the <see cref="RebootMark"/> in the state directory, as "NODE SECONDS".</summary>
internal static class RebootMarkFile
{
    /// <summary>Fencing never waits for the disk. If the mark is missing, an administrator must switch the peer
    /// on.</summary>
    public static RebootMark Open(string stateDirectory)
    {
        var path = Path.Combine(stateDirectory, "open-reboot");
        var inherited = KernelFile.Read(path).Trim().Split(' ') is [var target, var text]
            && long.TryParse(text, CultureInfo.InvariantCulture, out var at) ? new OpenReboot(target, at) : null;
        var writes = Task.CompletedTask;
        return new RebootMark(inherited, open => writes = writes.ContinueWith(
            _ => PrivateFile.Write(
                path, open is null ? "" : FormattableString.Invariant($"{open.Target} {open.RequestedAt}\n")),
            CancellationToken.None, TaskContinuationOptions.LongRunning, TaskScheduler.Default));
    }
}
