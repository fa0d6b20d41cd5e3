using System.Net.NetworkInformation;
using Ha.Resources.Linux.Rtnetlink;

namespace Ha.Resources.Agents.Vip;

/// <summary>A virtual IP that this node holds, with the timer that renews its lease.</summary>
internal sealed class LeasedAddress : IDisposable
{
    // A daemon that restarts has at least seven eighths of the lease to resume the renewals.
    private const int RenewalsPerLease = 8;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _end = new();
    private readonly VipTarget _place;
    private readonly string _name;
    private readonly int _prefix;
    private readonly TimeSpan _lease;
    private readonly uint _metric;
    private readonly Timer _renewal;

    public LeasedAddress(VipTarget place, string name, int prefix, TimeSpan lease, uint metric)
    {
        (_place, _name, _prefix, _lease, _metric) = (place, name, prefix, lease, metric);
        _renewal = new Timer(_ => Renew(isLast: false), null, lease / RenewalsPerLease, lease / RenewalsPerLease);
    }

    public System.Net.IPAddress Address => _place.Address;

    public int Device => _place.Device;

    public CancellationToken Ended => _end.Token;

    public static string NameOf(int device) =>
        NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(one => Netlink.IndexOf(one.Name) == device)?.Name
        ?? $"interface {device}";

    /// <summary>Removes an address. It enables promote_secondaries first, because removing a primary IPv4 address
    /// would otherwise also remove all secondary addresses in its subnet.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public static int Remove(AddressMessage form)
    {
        EnablePromoteSecondaries(NameOf(form.Device));
        return Netlink.Delete(form.Device, form.Address, form.Prefix) is var result
            and not (Netlink.Absent or Netlink.NoDevice) ? result : 0;
    }

    /// <summary>Assigns the address. Existing entries for it are removed first if they are permanent, or have another
    /// interface, prefix length or metric. Renewing a permanent entry would not work: the address would outlive the
    /// lease, while its route would expire. FRR reads the metric only when an address is added.</summary>
    /// <returns>0 on success, otherwise an errno value.</returns>
    public int Assign()
    {
        EnablePromoteSecondaries(_name);
        foreach (var form in VipChecks.MatchingEntries(_place, Netlink.List(out _)))
        {
            if (form.Device != Device || form.Prefix != _prefix || VipChecks.IsPermanent(form)
                || (_metric > 0 && form.Metric != _metric))
            {
                _ = Remove(form);
            }
        }

        return Set(_lease) is var result and not Netlink.Exists ? result : 0;
    }

    // The lock makes this wait for a renewal in progress, so that the address cannot reappear after a stop.
    public void Dispose()
    {
        lock (_gate)
        {
            _end.Cancel();
            _renewal.Dispose();
        }
    }

    // Renews only an address that is still assigned, so that one that was removed externally is not added back.
    public void Renew(bool isLast)
    {
        lock (_gate)
        {
            if (!_end.IsCancellationRequested && Netlink.List(out _).Any(one => one.Device == Device
                && one.Prefix == _prefix && one.Address.Equals(_place.Address) && !VipChecks.IsPermanent(one)))
            {
                _ = Set(isLast ? VipAgent.UnmanagedLease : _lease);
            }

            if (isLast)
            {
                _end.Cancel();
            }
        }
    }

    // Source: promote_secondaries in the kernel's ip-sysctl.
    private static void EnablePromoteSecondaries(string device)
    {
        try
        {
            var path = $"/proc/sys/net/ipv4/conf/{device}/promote_secondaries";
            if (File.Exists(path) && File.ReadAllText(path).Trim() == "0")
            {
                File.WriteAllText(path, "1");
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // /proc/sys may be read-only in a container. If other resources lose their addresses as a result, their
            // monitors trigger recovery.
        }
    }

    private int Set(TimeSpan lifetime) => Netlink.Add(
        new AddressMessage(true, Device, _place.Address, _prefix, (uint)lifetime.TotalSeconds)
        {
            NoPrefixRoute = NetworkRoutes.IsHostsOwn(_name, _place.Address, _prefix),
            Metric = _metric,
        });
}
