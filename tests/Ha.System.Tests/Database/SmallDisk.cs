using System.Diagnostics;

namespace Ha.Tests.Database;

/// <summary>Gives a data directory a small file system of its own, which a test can fill.</summary>
internal static class SmallDisk
{
    /// <summary>Mounts a tmpfs on a directory, which keeps its contents. Its parent's owner gets a new one.</summary>
    public static void Mount(string path, int mebibytes) => Shell(
        $"""
        [ -d "$0" ] || install -d -m 700 -o "$(stat -c %U "$(dirname "$0")")" "$0"
        mv "$0" "$0.old"; mkdir "$0"; mount -t tmpfs -o size={mebibytes}M tmpfs "$0"; cp -a "$0.old/." "$0"; rm -r "$0.old"
        """,
        path);

    public static void Fill(string path) =>
        Shell("""[ "$(stat -f -c %T "$0")" = tmpfs ]; cat /dev/zero >> "$0/filler" 2> /dev/null || true""", path);

    public static void Free(string path) => File.Delete(Path.Combine(path, "filler"));

    /// <summary>Removes the file systems below a directory.</summary>
    public static void UnmountAll(string directory)
    {
        var mounted = File.ReadAllLines("/proc/self/mounts").Select(line => line.Split(' ')[1]);
        foreach (var path in mounted.Where(path => path.StartsWith($"{directory}/", StringComparison.Ordinal)))
        {
            Shell("""umount -l "$0" """, path);
        }
    }

    private static void Shell(string script, string path)
    {
        using var shell = Process.Start("/bin/sh", ["-ec", script, path]);
        shell.WaitForExit();
        Assert.Equal(0, shell.ExitCode);
    }
}
