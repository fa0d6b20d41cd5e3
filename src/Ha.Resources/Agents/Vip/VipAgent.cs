using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Linux.Rtnetlink;
using Ha.Resources.Readiness;

namespace Ha.Resources.Agents.Vip;

/// <summary>The <c>ha:vip</c> agent, which manages a virtual IP through netlink, without a child process and in about
/// ten microseconds. The address has a limited lifetime (a lease) that the daemon renews, so the kernel removes it if
/// the daemon stays down. The lease is long enough to survive a daemon restart.</summary>
/// <param name="ringAddresses">Returns the addresses that the nodes use for cluster communication; null if they are
/// unknown.</param>
public sealed partial class VipAgent(Func<IReadOnlyCollection<IPAddress>>? ringAddresses = null)
    : IResourceAgents, IReadinessSource, IDisposable
{
    /// <summary>The default and longest time after which the kernel removes a virtual IP that is not renewed.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(120);

    /// <summary>The lifetime of a virtual IP that the daemon leaves running on purpose when it exits.</summary>
    public static readonly TimeSpan UnmanagedLease = TimeSpan.FromDays(3650);

    /// <summary>The agent's metadata: its parameters and actions.</summary>
    public static readonly AgentMetadata Metadata = new()
    {
        Agent = new AgentName("ha", null, "vip"),
        ShortDescription = "A virtual IP address",
        Parameters =
        [
            new AgentParameter { Name = "ip", IsRequired = true, IsUnique = true, ShortDescription = "The IPv4 or IPv6 address, optionally with a prefix length, as in 192.0.2.10/24" },
            new AgentParameter
            {
                Name = "cidr_netmask", Type = "integer",
                ShortDescription = "The prefix length of the IP address, such as 24. Defaults to the prefix length of the interface's subnet, or with announce = provider to 32 or 128",
            },
            new AgentParameter
            {
                Name = "nic",
                ShortDescription = "The network interface. Defaults to the one whose subnet contains the address. "
                    + "With announce = bgp, defaults to the dummy interface ha0, and with announce = provider to that of the default route",
            },
            new AgentParameter
            {
                Name = "announce", Type = "select", Default = "arp", Words = ["arp", "bgp", "provider"],
                ShortDescription = "How the IP address is announced: 'arp' sends gratuitous ARP or IPv6 neighbor advertisements, 'bgp' has the host's FRR or BIRD advertise a route, "
                    + "'provider' has a hosting provider's API assign its floating IP to the node",
            },
            new AgentParameter
            {
                Name = "peers",
                ShortDescription = "With announce = bgp, the BGP peers of all nodes that carry client traffic, separated by commas: "
                    + "addresses, FRR interface names or BIRD protocol names. Defaults to all peers outside the cluster",
            },
            .. ProviderSettings.Parameters,
            new AgentParameter
            {
                Name = "lease", Type = "second", Default = "120s",
                ShortDescription = "The lifetime (5s to 120s) of the IP address, which the ha daemon keeps renewing. If the daemon hangs or is down, the kernel removes the address when this time is up",
            },
        ],
        Actions =
        [
            new AgentAction { Name = "start", Timeout = TimeSpan.FromSeconds(1) },
            new AgentAction { Name = "stop", Timeout = TimeSpan.FromSeconds(1) },
            new AgentAction { Name = "monitor", Timeout = TimeSpan.FromSeconds(1), Interval = TimeSpan.FromSeconds(1) },
            new AgentAction { Name = OperationName.ReloadAgent },
            new AgentAction { Name = "validate-all" },
        ],
    };

    /// <summary>Registers this agent with the daemon.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = Metadata,
        Create = around => new VipAgent(around.RingAddresses)
        {
            MonitorNow = around.ServerEnded,
            ClearFailures = around.ClearFailures,
            IsUnplugged = around.IsUnplugged,
            Routed = new RoutedAddresses(around.Facts, around.Committed, around.Time, new RoutingDaemon())
            {
                PublishReadiness = around.PublishReadiness,
            },
            Provided = new ProviderAddresses(
                around.Facts, around.Time, new ProviderCommand(around.Secrets, around.Site))
            {
                MonitorNow = around.ServerEnded, PublishReadiness = around.PublishReadiness, Log = around.Log,
            },
        },
        Parser = new("HA2184", static (_, values) => VipParameters.Read(values).Errors),
        CheckFile = VipFileChecks.Check,
    };

    private const int MaxStopAttempts = 3;

    // How long a start waits for a bond, VLAN or bridge that a restart of the network has deleted.
    private static readonly TimeSpan s_interfaceWait = TimeSpan.FromSeconds(10);

    private readonly Func<IReadOnlyCollection<IPAddress>> _ringAddresses = ringAddresses ?? (static () => []);
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<IPAddress, (string Device, int Prefix)> _lastPlaces = new();
    private readonly Dictionary<string, LeasedAddress> _held = new(StringComparer.Ordinal);
    private readonly CarrierGrace _carrier = new(TimeProvider.System);

    /// <summary>Called when a failed link has returned; see <see cref="AgentContext.ClearFailures"/>. A reboot of the
    /// switch would otherwise leave the address banned on every node.</summary>
    public Func<string, Task<bool>> ClearFailures { get; init; } = static _ => Task.FromResult(true);

    /// <summary>See <see cref="AgentContext.IsUnplugged"/>.</summary>
    public Func<bool> IsUnplugged { get; init; } = static () => false;

    /// <summary>Called with a resource's ID to run its monitor now. It must not block.</summary>
    public Action<string> MonitorNow { get; init; } = _ => { };

    /// <summary>Verifies the addresses that are announced by BGP; null if there is no cluster.</summary>
    internal RoutedAddresses? Routed { get; init; }

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
#pragma warning disable RS0030 // How long the kernel took.
        var start = Stopwatch.GetTimestamp();
#pragma warning restore RS0030
        if (request.Action == OperationName.Stop && Provided is not null)
        {
            await Provided.Release(InstanceId.ResourceOf(request.ResourceId));
        }

        var (vip, errors) = VipParameters.Read(request.Parameters);
        if (vip is null)
        {
            return WithInvalidParameters(request, AgentResult.Rejected(errors));
        }

        var (code, reason) = request.Agent.Type == "vip"
            ? Dispatch(request, vip)
            : (5, $"unknown built-in agent {SafeText.Of(request.Agent.Type)}; available agents: vip");
        while (code == 5 && request.Action == OperationName.Start
            && _lastPlaces.ContainsKey(VipChecks.WithoutScope(vip.Address))
            && Stopwatch.GetElapsedTime(start) is var waited
            && waited < s_interfaceWait && waited < request.Timeout / 2)
        {
            await Task.Delay(s_interfaceWait / 100, TimeProvider.System, cancel);
            (code, reason) = Dispatch(request, vip);
        }

        Routed?.WatchSessions();
        if (vip is { Provider: not null })
        {
            (code, reason) = await AskProvider(request, vip, (code, reason), Stopwatch.GetElapsedTime(start), cancel);
        }
        else if (Routed is not null && vip is { IsRouted: true } routed)
        {
            await Routed.PrepareProbe(request, cancel);
            (code, reason) = code == 0 ? await Routed.Verify(request, routed, cancel) : (code, reason);
        }

        var status = code == 5 ? OperationStatus.NotInstalled : OperationStatus.Done;
        return new AgentResult(status, code, reason, Stopwatch.GetElapsedTime(start))
        {
            RestartParameters = vip is { Provider: not null } && ReloadSupport.LeavesRunning(request, code)
                ? ReloadSupport.RestartParametersOf(Metadata) : null,
        };
    }

    /// <summary>Ends the renewals, and keeps the addresses assigned until a daemon adopts them again.</summary>
    public void KeepWithoutDaemon()
    {
        lock (_gate)
        {
            foreach (var held in _held.Values)
            {
                held.Renew(isLast: true);
            }
        }
    }

    /// <summary>Stops renewing the addresses. They stay assigned until their leases expire.</summary>
    public void Dispose()
    {
        Routed?.Dispose();
        Provided?.Dispose();
        lock (_gate)
        {
            foreach (var held in _held.Values)
            {
                held.Dispose();
            }

            _held.Clear();
        }
    }

    // A stop or a probe needs only the address. Text that is no address has started nothing, but a secret's value may
    // have been another at the start.
    private AgentResult WithInvalidParameters(AgentRequest request, AgentResult rejected)
    {
        if (request.Action != OperationName.Stop && !request.IsProbe)
        {
            return rejected;
        }

        var known = rejected with { WasRun = true };
        if (VipParameters.ForStop(request.Parameters) is { } place)
        {
            var (code, reason) = Dispatch(request, place);
            return known with { ExitCode = code, ExitReason = reason };
        }

        var text = request.Parameters.GetValueOrDefault("ip") ?? "";
        lock (_gate)
        {
            return SecretChecks.IsReference(text) || request.Secrets.Contains(text)
                || _held.ContainsKey(request.ResourceId)
                ? rejected : known with { ExitCode = request.IsProbe ? OcfExit.NotRunning : OcfExit.Ok, ExitReason = "" };
        }
    }

    private (int Code, string Reason) Dispatch(AgentRequest request, VipParameters parameters)
    {
        if (request.Action is "validate-all")
        {
            return (0, "");
        }

        if (request.Action
            is not (OperationName.Start or OperationName.Stop or OperationName.Monitor or OperationName.ReloadAgent))
        {
            return (3, $"ha:vip does not support the action {SafeText.Of(request.Action)}");
        }

        var nic = parameters.Nic;
        if (request.Action == OperationName.Start && parameters is { IsRouted: true, Nic: VipParameters.RoutedDevice }
            && Netlink.EnsureDummy(VipParameters.RoutedDevice) is not 0 and var failure)
        {
            return (1, $"cannot create the interface {nic}: {Marshal.GetPInvokeErrorMessage(failure)}");
        }

        var place = PlaceOf(parameters);
        var all = Netlink.List(out var error);
        if (error != 0)
        {
            return (1, $"cannot list the IP addresses of this host: {Marshal.GetPInvokeErrorMessage(error)}");
        }

        var forms = VipChecks.MatchingEntries(place, all);
        var own = forms.FirstOrDefault(form => VipChecks.IsHostsOwn(place, form, all));
        if (own is not null)
        {
            // The address belongs to the host and not to the cluster, so a stop succeeds without removing it.
            Release(request.ResourceId);
            return (request.Action == OperationName.Stop ? 0 : 6,
                $"{own.Address} is this host's own address on {LeasedAddress.NameOf(own.Device)}; set parameter ip to an unused address");
        }

        return request.Action switch
        {
            OperationName.Start => Start(request, place, parameters),
            OperationName.Stop => Stop(request, place, forms),
            _ => Monitor(request, place, parameters, forms),
        };
    }

    private (int Code, string Reason) Start(AgentRequest request, VipTarget place, VipParameters parameters)
    {
        var (nic, prefix) = (parameters.Nic, parameters.Prefix);
        if (place is { Address.IsIPv6LinkLocal: true, Device: 0 } && nic is null)
        {
            return (5, $"the zone of {place.Address} names no interface of this host; set parameter nic");
        }

        if (place.RingAddresses().Contains(place.Address))
        {
            // Taking over another node's cluster address would cut that node off from the cluster.
            return (6, $"{place.Address} is the address that a node uses for cluster communication; set parameter ip to an unused address");
        }

        var (device, connected, error) = DeviceFor(place, parameters);
        if (device is null && nic is null && _lastPlaces.TryGetValue(place.Address, out var last))
        {
            // Network managers remove the host's own address while a link is down. A failed start would ban the
            // resource from this node even after the link has returned.
            (device, connected) = (DeviceFor(place, last.Device).Device, last.Prefix);
        }

        if (device is null)
        {
            return (5, error);
        }

        var index = Netlink.IndexOf(device.Name);
        var held = new LeasedAddress(
            place with { Device = index }, device.Name, prefix ?? connected, parameters.Lease,
            parameters.IsRouted ? Routed?.MetricOf(request) ?? 0 : 0);
        var result = held.Assign();
        if (result != 0)
        {
            held.Dispose();
            return (1, $"cannot add {place.Address}/{prefix ?? connected} to {device.Name}: {Marshal.GetPInvokeErrorMessage(result)}");
        }

        Hold(request.ResourceId, held);
        _lastPlaces[place.Address] = (device.Name, prefix ?? connected);
        if (parameters is { IsRouted: false, Provider: null }
            && device.GetPhysicalAddress() is var mac && mac.GetAddressBytes().Length == 6)
        {
            _ = AddressAnnouncer.Announce(place.Address, index, mac, held.Ended);
        }

        return (0, "");
    }

    // Reports success only after the kernel lists no remaining entry for the address, with any prefix length or
    // interface.
    private (int Code, string Reason) Stop(
        AgentRequest request, VipTarget place, IReadOnlyList<AddressMessage> forms)
    {
        Release(request.ResourceId);
        var result = 0;
        for (var tries = 0; forms.Count > 0 && tries < MaxStopAttempts; tries++)
        {
            foreach (var form in forms)
            {
                result = LeasedAddress.Remove(form);
            }

            forms = VipChecks.MatchingEntries(place, Netlink.List(out var error));
            if (error != 0)
            {
                return (1, $"cannot verify that {place.Address} was removed: {Marshal.GetPInvokeErrorMessage(error)}");
            }
        }

        return forms.Count == 0 ? (0, "") : (1, $"cannot remove {place.Address}: {(result == 0 ? "the address is still present" : Marshal.GetPInvokeErrorMessage(result))}");
    }

    private (int Code, string Reason) Monitor(
        AgentRequest request, VipTarget place, VipParameters parameters, IReadOnlyList<AddressMessage> forms)
    {
        if (forms.Count == 0)
        {
            return (7, "");
        }

        var found = forms.FirstOrDefault(form => place.Device == 0 || form.Device == place.Device);
        if (found is null || (place.Device == 0 && parameters.Nic is not null))
        {
            return (1, $"the virtual IP is on interface {LeasedAddress.NameOf(forms[0].Device)}, but parameter nic is {SafeText.Of(parameters.Nic ?? "")}");
        }

        // After a daemon restart the address is still assigned, so adopt it and resume renewing its lease.
        var device = LeasedAddress.NameOf(found.Device);
        _lastPlaces[place.Address] = (device, found.Prefix);
        lock (_gate)
        {
            if (!_held.TryGetValue(request.ResourceId, out var held) || held.Device != found.Device)
            {
                held?.Dispose();
                _held[request.ResourceId] = held = new LeasedAddress(
                    place with { Device = found.Device }, device, found.Prefix, parameters.Lease, found.Metric);
                _ = VipChecks.IsPermanent(found) ? held.Assign() : 0;
                held.Renew(isLast: false);
            }
        }

        bool IsDown() => NetworkInterface.GetAllNetworkInterfaces().FirstOrDefault(one => one.Name == device)
            is null or { OperationalStatus: OperationalStatus.Down };

        // An unplugged node cannot report a failure. It is fenced, or it returns with a working link, as after the
        // reboot of a switch. The failure would then only restart everything that depends on the address.
        if (!_carrier.HasFailed(request.ResourceId, IsDown() && !IsUnplugged(), MonitorNow))
        {
            return (0, "");
        }

        _ = _carrier.WatchForReturn(request.ResourceId, IsDown, ClearFailures);
        return (1, $"interface {device} is down");
    }

    private void Hold(string resource, LeasedAddress held)
    {
        lock (_gate)
        {
            Release(resource);
            _held[resource] = held;
        }
    }

    private void Release(string resource)
    {
        lock (_gate)
        {
            if (_held.Remove(resource, out var held))
            {
                held.Dispose();
            }
        }
    }

    // Returns the interface named by the nic parameter, or else the one whose subnet contains the address.
    private static (NetworkInterface? Device, int Prefix, string Error) DeviceFor(VipTarget place, string? name)
    {
        var maxPrefix = place.Address.GetAddressBytes().Length * 8;
        foreach (var device in NetworkInterface.GetAllNetworkInterfaces())
        {
            var network = device.GetIPProperties().UnicastAddresses.FirstOrDefault(own =>
                own.Address.AddressFamily == place.Address.AddressFamily && own.PrefixLength > 0
                && !VipChecks.WithoutScope(own.Address).Equals(place.Address)
                && VipChecks.NetworkOf(own.Address, own.PrefixLength).Contains(place.Address));
            if (name is not null ? device.Name == name
                : place.Device != 0 ? Netlink.IndexOf(device.Name) == place.Device : network is not null)
            {
                var prefix = network?.PrefixLength ?? maxPrefix;
                return VipChecks.IsBroadcast(place.Address, prefix)
                    ? (null, 0, $"{place.Address} is the broadcast address of {device.Name}; set parameter ip to an unused address")
                    : (device, prefix, "");
            }
        }

        return (null, 0, name is null
            ? $"no interface is in the subnet of {place.Address}; set parameter nic"
            : $"interface {SafeText.Of(name)} does not exist");
    }

    private VipTarget PlaceOf(VipParameters vip) => new(
        VipChecks.WithoutScope(vip.Address), vip.Nic is null ? (int)ScopeOf(vip.Address) : Netlink.IndexOf(vip.Nic),
        Netlink.IndexOf("lo"), _ringAddresses);

    private static long ScopeOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6 ? address.ScopeId : 0;
}
