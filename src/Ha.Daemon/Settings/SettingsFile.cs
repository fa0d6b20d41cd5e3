using Ha.Api;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;

namespace Ha.Daemon.Settings;

/// <summary>Writes node.conf and nodes.conf. They contain no secret, and members of haclient must read them.</summary>
internal static class SettingsFile
{
    /// <summary>Atomically replaces the file. Returns an error message, or empty on success.</summary>
    public static string Write(string path, string text)
    {
        var others = File.Exists(path) ? File.GetUnixFileMode(path) & UnixFileMode.OtherRead : UnixFileMode.None;
        var error = PrivateFile.Write(path, text);
        if (error.Length == 0)
        {
            Share(path, others);
        }

        return error;
    }

    /// <summary>Lets the group haclient read the file, if the group exists.</summary>
    public static void Share(string path, UnixFileMode others = UnixFileMode.None)
    {
        var isShared = ProgramAccounts.OfHost.GroupId(PeerCredentials.ClientGroup) is { } group
            && Libc.chown(path, uint.MaxValue, group) == 0;
        File.SetUnixFileMode(
            path,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | others
                | (isShared || others != 0 ? UnixFileMode.GroupRead : UnixFileMode.None));
    }
}
