using Ha.Api;
using Ha.Resources.Linux;
using Ha.Vrrp.Config;
using Ha.Vrrp.Network;

namespace Ha.Cli.Commands.VirtualRouters;

/// <summary>This host's name in the member lists of a file, if the command line gives none.</summary>
internal static class VrrpMemberName
{
    private const string ServiceFile = "/etc/ha/vrrp.conf";

    // The member that ha-vrrp.service last ran as. Members without an address have nothing else to be found by.
    private const string Record = "/var/lib/ha/vrrp-member";

    /// <summary>Returns the name; the host name if the file cannot be read, which the caller reports later.</summary>
    public static string In(string path) =>
        File.Exists(path) && ClusterFileInput.ReadBytes(path) is ({ } bytes, _)
        && VrrpReader.ReadFile(Path.GetFileName(path), bytes, isClusterFile: true) is ({ } section, _)
            ? OwnMember.NameIn(section, Environment.MachineName, FormerName(path), InterfaceAddresses.Of)
            : Environment.MachineName;

    /// <summary>Stores the name that the service runs with. A failure only costs that after a change of the host
    /// name.</summary>
    public static void Remember(string path, string name)
    {
        if (path != ServiceFile || FormerName(path) == name)
        {
            return;
        }

        try
        {
            const UnixFileMode mode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
                | UnixFileMode.GroupRead | UnixFileMode.GroupExecute;
            Directory.CreateDirectory(Path.GetDirectoryName(Record)!, mode);
            File.WriteAllText(Record, name);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The routers must run with a full or read-only disk too.
        }
    }

    private static string FormerName(string path) => path == ServiceFile ? KernelFile.Read(Record) : "";
}
