using System.Globalization;

namespace Ha.Resources.Watchdog;

/// <summary>The record in a file that is gone after a boot, by the clock that all programs of one boot share.</summary>
/// <param name="path">In a folder such as /run.</param>
/// <param name="boot">Names this boot: a container that stands for a host may keep its /run.</param>
public sealed class WatchdogRecordFile(string path, string boot) : IWatchdogRecord
{
    /// <inheritdoc/>
    public WatchdogLegacy? Read()
    {
        try
        {
            return File.ReadAllLines(path) is [var of, var promise, var heard] && of == boot
                && long.TryParse(promise, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
                && long.TryParse(heard, NumberStyles.None, CultureInfo.InvariantCulture, out var stamp)
                    ? new WatchdogLegacy(
                        TimeSpan.FromMilliseconds(milliseconds), TimeProvider.System.GetElapsedTime(stamp))
                    : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public bool Write(WatchdogLegacy? legacy)
    {
        try
        {
            if (legacy is null)
            {
                File.Delete(path);
                return true;
            }

            var heard = TimeProvider.System.GetTimestamp()
                - (long)(legacy.SinceHeard.TotalSeconds * TimeProvider.System.TimestampFrequency);
            File.WriteAllText($"{path}.new", string.Create(
                CultureInfo.InvariantCulture, $"{boot}\n{(long)legacy.Promise.TotalMilliseconds}\n{Math.Max(0, heard)}\n"));
            File.Move($"{path}.new", path, overwrite: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
