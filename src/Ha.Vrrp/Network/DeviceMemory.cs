using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Vrrp.Network;

/// <summary>The devices that we made, in a file, so that a later run removes those that a killed one left and that it
/// does not make itself.</summary>
/// <param name="file">The file; null for none.</param>
internal sealed class DeviceMemory(string? file)
{
    /// <summary>Removes what an earlier run left, but for what is made again.</summary>
    public void Sweep(NetlinkSocket netlink, IReadOnlyCollection<string> again)
    {
        if (file is null || !File.Exists(file))
        {
            return;
        }

        foreach (var name in File.ReadLines(file).Where(name => name.StartsWith("vr", StringComparison.Ordinal)))
        {
            if (!again.Contains(name))
            {
                VirtualDevice.Remove(netlink, name);
            }
        }
    }

    /// <summary>Keeps the names of those that are made.</summary>
    public void Keep(IReadOnlyCollection<string> names)
    {
        if (file is not null)
        {
            File.WriteAllLines(file, names);
        }
    }

    /// <summary>All are gone.</summary>
    public void Forget()
    {
        if (file is not null)
        {
            File.Delete(file);
        }
    }
}
