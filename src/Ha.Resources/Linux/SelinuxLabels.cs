using System.Runtime.InteropServices;

namespace Ha.Resources.Linux;

/// <summary>Labels what the daemon creates for a confined server. A new file otherwise inherits the type of its
/// directory, such as that of /run, in which the server may not write.</summary>
internal static partial class SelinuxLabels
{
    private const string Attribute = "security.selinux";
    private const int MaxLabelBytes = 4096;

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

    /// <summary>Gives a path the label of another one, for a place where the policy defines none that the server may
    /// use. What is then created in a directory inherits it.</summary>
    public static void Copy(string from, string to)
    {
        if (!s_isEnabled)
        {
            return;
        }

        var label = new byte[MaxLabelBytes];
        if (getxattr(from, Attribute, label, MaxLabelBytes) is > 0 and var length)
        {
            _ = lsetxattr(to, Attribute, label, (nuint)length, 0);
        }
    }

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial nint getxattr(string path, string name, [Out] byte[] value, nuint size);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int lsetxattr(string path, string name, [In] byte[] value, nuint size, int flags);

    [LibraryImport("libselinux.so.1", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int selinux_restorecon(string path, uint flags);
}
