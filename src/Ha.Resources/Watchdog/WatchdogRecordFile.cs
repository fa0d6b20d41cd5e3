using System.Globalization;

namespace Ha.Resources.Watchdog;

/// <summary>Stores the watchdog fencing state in a file that is valid for one boot. Times use the monotonic clock,
/// which all processes share within a boot.</summary>
/// <param name="path">The file, in a directory such as /run.</param>
/// <param name="boot">The current boot's identifier. It is stored in the file because a container that acts as a host
/// may keep its /run across restarts.</param>
/// <param name="overrun">By how much the reset can be later than the timeout.</param>
/// <remarks>Release 1.1 promised by the timeout alone, and its successor could not even open the device within such a
/// promise. It therefore counts as longer by the overrun, for the seconds until the daemon has joined. Later releases
/// mark their promises with a leading zero, which 1.1 can read after a downgrade. Release 1.3 removes this.</remarks>
public sealed class WatchdogRecordFile(string path, string boot, TimeSpan overrun = default) : IWatchdogRecord
{
    private const char Mark = '0';

    /// <inheritdoc/>
    public SavedWatchdogState? Read()
    {
        try
        {
            return File.ReadAllLines(path) is [var of, var promise, var contactText] && of == boot
                && long.TryParse(promise, NumberStyles.None, CultureInfo.InvariantCulture, out var milliseconds)
                && long.TryParse(contactText, NumberStyles.None, CultureInfo.InvariantCulture, out var stamp)
                    ? new SavedWatchdogState(
                        TimeSpan.FromMilliseconds(milliseconds) + (promise[0] == Mark ? TimeSpan.Zero : overrun),
                        TimeProvider.System.GetElapsedTime(stamp))
                    : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public bool Write(SavedWatchdogState? state)
    {
        try
        {
            if (state is null)
            {
                File.Delete(path);
                return true;
            }

            var contactAt = TimeProvider.System.GetTimestamp()
                - (long)(state.SinceContact.TotalSeconds * TimeProvider.System.TimestampFrequency);
            File.WriteAllText($"{path}.new", string.Create(
                CultureInfo.InvariantCulture, $"{boot}\n{Mark}{(long)state.Promise.TotalMilliseconds}\n{Math.Max(0, contactAt)}\n"));
            File.Move($"{path}.new", path, overwrite: true);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
