using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Vrrp.Network;

/// <summary>Records the macvlan devices of this process in a file, so that the next run can remove those left behind
/// after a crash.</summary>
/// <param name="file">The path of the file; null to record nothing.</param>
internal sealed class VirtualDeviceRecord(string? file)
{
    /// <summary>Removes the devices recorded by an earlier run, except those listed in
    /// <paramref name="again"/>.</summary>
    public void RemoveStale(NetlinkSocket netlink, IReadOnlyCollection<string> again)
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

    /// <summary>Records the names of this run's devices.</summary>
    public void Save(IReadOnlyCollection<string> names)
    {
        if (file is not null)
        {
            File.WriteAllLines(file, names);
        }
    }

    /// <summary>Deletes the record, after all devices have been removed.</summary>
    public void Delete()
    {
        if (file is not null)
        {
            File.Delete(file);
        }
    }
}
