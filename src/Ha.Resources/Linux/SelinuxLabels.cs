using System.Runtime.InteropServices;

namespace Ha.Resources.Linux;

/// <summary>Labels what the daemon creates for a confined server. A new file otherwise inherits the type of its
/// directory, such as that of /run, in which the server may not write.</summary>
internal static partial class SelinuxLabels
{
    private static readonly bool s_isEnabled = File.Exists("/sys/fs/selinux/enforce");
    private static readonly Lock s_library = new();

    /// <summary>Gives a path the label that the policy defines for it, as restorecon does. A failure is left to the
    /// server's own error, and to the denial that <c>ha check</c> reports.</summary>
    public static void Restore(string path)
    {
        if (!s_isEnabled)
        {
            return;
        }

        lock (s_library)
        {
            try
            {
                _ = selinux_restorecon(path, 0);
            }
            catch (DllNotFoundException)
            {
                // A container can see the host's SELinux without having its library.
            }
        }
    }

    [LibraryImport("libselinux.so.1", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int selinux_restorecon(string path, uint flags);
}
