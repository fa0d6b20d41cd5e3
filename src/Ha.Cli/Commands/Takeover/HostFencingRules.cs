using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Fencing;
using static Ha.Cli.Commands.Takeover.TakeoverFinding;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Decides how a handover treats SBD, the watchdog and SCSI reservations. Pure functions.</summary>
/// <remarks>With a disk, sbd runs under both managers. Without one, sbd works only with Pacemaker, and the ha daemon
/// feeds the watchdog in its place.</remarks>
internal static class HostFencingRules
{
    private const string PacemakerOption = "stonith-watchdog-timeout";

    /// <summary>Adds to Pacemaker's configuration what HaCluster needs to be told, and Pacemaker takes from the host or
    /// does without.</summary>
    public static Configuration Completed(Configuration configuration, HostFencing host)
    {
        var completed = configuration with
        {
            Resources = ResourceTree.Map(configuration.Resources, resource => WithDisks(resource, host)),
        };
        if (!GainsWatchdogFencing(configuration, host))
        {
            return completed;
        }

        var timeout = WatchdogTimeout(configuration, host);
        var wait = timeout + Max(timeout, WatchdogPromise.MinHeadroom);
        var option = new NameValue(PacemakerOption, HoconUnits.Show(wait));
        return completed with { Properties = With(WithoutWatchdogFencing(completed).Properties, "cib-bootstrap-options", option) };
    }

    /// <summary>Returns the lines that node.conf needs so that the ha daemon replaces diskless SBD.</summary>
    public static string NodeLines(Configuration configuration, HostFencing host) =>
        host is { IsDiskless: true, SbdWatchdog: { } device, Node.Watchdog: null }
            ? $"watchdog = {HoconWriter.Line(HoconWriter.Text(device))}\n"
                + $"watchdog-timeout = {WatchdogTimeout(configuration, host).TotalSeconds:0}s\n"
            : "";

    /// <summary>Judges Pacemaker's configuration and this host before a takeover.</summary>
    public static IEnumerable<TakeoverFinding> OfTakeover(Configuration configuration, HostFencing host)
    {
        var findings = OfDriver(host).Concat(OfOptions(host))
            .Concat(host.IsDiskless ? OfDiskless(configuration, host) : OfDisks(configuration, host));
        return !GainsWatchdogFencing(configuration, host) ? findings : findings.Append(Difference(
            "A node that is cut off from the storage keeps its addresses and processes, so a failover also waits until its watchdog has reset it. "
            + $"The takeover sets {WatchdogPromise.Option} for that"));
    }

    /// <summary>Judges HaCluster's configuration and this host before a return to Pacemaker.</summary>
    public static IEnumerable<TakeoverFinding> OfReturn(Configuration configuration, HostFencing host)
    {
        var findings = OfDriver(host).ToList();
        var ignoresPacemaker = BooleanText.IsFalse(host.Value("SBD_PACEMAKER"));
        if (host.IsDiskless && ignoresPacemaker)
        {
            findings.Add(Required("Diskless SBD cannot start with SBD_PACEMAKER=no", "set it to yes"));
        }
        else if (host.IsSbdEnabled && ignoresPacemaker && !BooleanText.IsFalse(host.Value("SBD_SYNC_RESOURCE_STARTUP")))
        {
            findings.Add(Required(
                "Pacemaker would wait for sbd, which does not connect to it with SBD_PACEMAKER=no", "set SBD_SYNC_RESOURCE_STARTUP=no"));
        }

        return findings.Concat(OfWatchdogReturn(configuration, host));
    }

    /// <summary>Returns the configuration that Pacemaker can use on such hosts.</summary>
    public static Configuration ForPacemaker(Configuration configuration, HostFencing host)
    {
        var usable = KeepsWatchdogFencing(configuration, host) ? configuration : WithoutWatchdogFencing(configuration);
        return usable with { Resources = ResourceTree.Map(usable.Resources, WithUnfencing) };
    }

    /// <summary>Returns the configuration as the scheduler of a running cluster sees it. There, each node unfences
    /// itself, and nothing restarts for that.</summary>
    public static Configuration WithoutUnfencing(Configuration configuration) => configuration with
    {
        Resources = ResourceTree.Map(configuration.Resources, resource => resource with
        {
            Parameters = Without(resource.Parameters, pair => pair.Value == "unfencing"),
            Meta = Without(resource.Meta, pair => pair.Value == "unfencing"),
        }),
        ResourceDefaults = Without(configuration.ResourceDefaults, pair => pair.Value == "unfencing"),
    };

    /// <summary>Returns why nodes of a running cluster cannot be fenced or use the storage yet.</summary>
    public static IEnumerable<string> ProblemsOf(Cib cib)
    {
        foreach (var node in cib.Configuration.Nodes.Select(node => node.Name))
        {
            var state = cib.Status.Find(node);
            if (SbdReport.ProblemOf(state) is { } problem)
            {
                yield return $"{node} reports that {problem}";
            }

            if (UnfencingReport.Of(cib, node) is { State: not UnfencingState.Ready } report)
            {
                yield return $"{node} is not unfenced ({(report.Problem.Length > 0 ? report.Problem : "no result yet")})";
            }

            if (WatchdogPromise.IsUsable(cib.Configuration) && WatchdogPromise.Of(state) is null
                && FencingDevices.ConfiguredAttempts(cib.Configuration, node)
                    .Any(level => level.Any(FencingDevices.IsWatchdog)))
            {
                yield return $"{node} has not reported a working watchdog";
            }
        }
    }

    private static IEnumerable<TakeoverFinding> OfDriver(HostFencing host) => !host.IsNoWayOut ? [] :
    [
        Required(
            $"The watchdog of {host.Node.Name} cannot be disarmed, so handing it over would reset the host",
            "set the option nowayout=0 for its driver in /etc/modprobe.d, and reboot the nodes one at a time"),
    ];

    // These options override the variables, which are all that the handover reads and sets.
    private static IEnumerable<TakeoverFinding> OfOptions(HostFencing host) =>
        from word in host.Value("SBD_OPTS").Split(' ')
        where host.IsSbdEnabled && word is ['-', ..] && word.AsSpan().ContainsAny("Pcdw")
        select Required(
            $"SBD_OPTS has the option {word}, which the takeover cannot carry over",
            "remove it, and use SBD_PACEMAKER, SBD_DEVICE or SBD_WATCHDOG_DEV instead. Nothing needs a restart for that");

    private static IEnumerable<TakeoverFinding> OfDisks(Configuration configuration, HostFencing host)
    {
        if (!host.IsSbdEnabled)
        {
            yield break;
        }

        yield return Difference("sbd keeps running, but without its Pacemaker integration. It then resets a node that loses its SBD disks, even if the cluster is healthy");
        if (host.Node.Watchdog is not null)
        {
            yield return Required($"sbd has the watchdog, but {NodeFile.DefaultPath} sets one too", "remove 'watchdog' from that file");
        }

        if (WatchdogPromise.ConfiguredTimeout(configuration) is not null)
        {
            yield return Required(
                $"{PacemakerOption} is set, but beside an SBD disk HaCluster cannot rely on the watchdog alone",
                "check that a fence device uses the disk, and delete that option");
        }
    }

    private static IEnumerable<TakeoverFinding> OfDiskless(Configuration configuration, HostFencing host)
    {
        if ((host.Node.Watchdog ?? host.SbdWatchdog) is not { } device)
        {
            yield break;
        }

        yield return Difference(
            $"sbd stops, and the ha daemon feeds {device} instead, with a timeout of {HoconUnits.Show(WatchdogTimeout(configuration, host))}");
        if (TimeoutActionOf(host) is { } action)
        {
            yield return Difference(
                $"sbd's timeout action is {action}, but under HaCluster the watchdog resets a node that fences itself. "
                + (action == "off" ? "The host boots and rejoins, unless ha.service is disabled" : "No crash dump is written"));
        }

        var timeout = host.Node.Watchdog is null ? host.SbdTimeout : host.Node.WatchdogTimeout;
        var least = timeout + WatchdogPromise.MinHeadroom;
        if (WatchdogPromise.ConfiguredTimeout(configuration) is { Ticks: > 0 } wait && wait < least)
        {
            yield return Required(
                $"{PacemakerOption} is {HoconUnits.Show(wait)}, which leaves no margin for the watchdog's timeout", $"raise it to at least {HoconUnits.Show(least)}");
        }
    }

    // Returns null for a reboot. The value is a list such as "flush,off", and the option -r overrides the variable.
    private static string? TimeoutActionOf(HostFencing host)
    {
        var words = host.Value("SBD_OPTS").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var option = words.Zip(words.Skip(1).Append(""), (word, next) => word == "-r" ? word + next : word)
            .LastOrDefault(word => word.StartsWith("-r", StringComparison.Ordinal));
        return (option?[2..] ?? host.Value("SBD_TIMEOUT_ACTION")).Split(',', StringSplitOptions.TrimEntries)
            .FirstOrDefault(part => part is "off" or "crashdump");
    }

    private static IEnumerable<TakeoverFinding> OfWatchdogReturn(Configuration configuration, HostFencing host)
    {
        if (WatchdogPromise.ConfiguredTimeout(configuration) is not { } wait)
        {
            return [];
        }

        if (KeepsWatchdogFencing(configuration, host))
        {
            return wait < TimeSpan.Zero || wait > host.SbdTimeout ? [] :
                [Required($"{WatchdogPromise.Option} is not longer than SBD_WATCHDOG_TIMEOUT, so Pacemaker would refuse it", "make it twice as long")];
        }

        if (!ReliesOnWatchdog(configuration))
        {
            return [Difference($"{WatchdogPromise.Option} is left out, so only the fence devices fence")];
        }

        return WatchdogPromise.ToleratesOneFailure(VotesOf(configuration))
            ? [Required(
                $"Pacemaker needs diskless SBD for watchdog fencing, and {host.Node.Name} does not have that",
                "on every node, install sbd, leave SBD_DEVICE unset, and run 'systemctl enable sbd'")]
            : [Unsupported("Pacemaker cannot use a witness store, so two nodes could not fence by watchdog", "add a fence device")];
    }

    // It is as long as HaCluster's default and as SBD's, if the time that the other nodes wait allows that.
    private static TimeSpan WatchdogTimeout(Configuration configuration, HostFencing host)
    {
        if (host.Node.Watchdog is not null)
        {
            return host.Node.WatchdogTimeout;
        }

        var wanted = Max(host.Node.WatchdogTimeout, host.SbdTimeout);
        return WatchdogPromise.ConfiguredTimeout(configuration) is { Ticks: > 0 } wait
            && wait - WatchdogPromise.MinHeadroom < wanted
            ? TimeSpan.FromSeconds(Math.Floor((wait - WatchdogPromise.MinHeadroom).TotalSeconds)) : wanted;
    }

    // A watchdog that the administrator has not chosen must not begin to reset the hosts.
    private static bool GainsWatchdogFencing(Configuration configuration, HostFencing host) =>
        WatchdogPromise.ConfiguredTimeout(configuration) is null
        && (host.Node.Watchdog ?? (host.IsDiskless ? host.SbdWatchdog : null)) is not null
        && WatchdogPromise.ToleratesOneFailure(VotesOf(configuration))
        && KnownAgents.Primitives(configuration).Any(StorageFencing.IsDevice);

    private static bool KeepsWatchdogFencing(Configuration configuration, HostFencing host) =>
        host is { IsDiskless: true, SbdWatchdog: not null }
        && WatchdogPromise.ToleratesOneFailure(VotesOf(configuration));

    private static bool ReliesOnWatchdog(Configuration configuration) =>
        FencingDevices.All(configuration).Any(FencingDevices.IsWatchdog)
        || configuration.Nodes.Any(node =>
            !FencingDevices.All(configuration).Any(one => FencingDevices.CanFence(one, node.Name)));

    private static Configuration WithoutWatchdogFencing(Configuration configuration) => configuration with
    {
        Properties = Without(configuration.Properties, pair => pair.Name is PacemakerOption or WatchdogPromise.Option),
    };

    // Under Pacemaker, both agents fall back to SBD_DEVICE.
    private static Resource WithDisks(Resource resource, HostFencing host) =>
        resource is Primitive { Agent.Type: SbdReport.Agent or "external/sbd" } && host.Disks.Length > 0
        && (resource.Parameters.EffectiveValue("devices") ?? resource.Parameters.EffectiveValue("sbd_device")) is null
            ? resource with { Parameters = With(resource.Parameters, $"{resource.Id}-params", new("devices", string.Join(',', host.Disks))) }
            : resource;

    // Pacemaker must be told to unfence. Its fence_scsi derives the keys itself, and takes a mapped value for a name.
    private static Resource WithUnfencing(Resource resource)
    {
        if (resource is not Primitive device || !StorageFencing.UsesKeys(device))
        {
            return resource;
        }

        var meta = (device.Parameters.FindFirst("provides") ?? device.Meta.FindFirst("provides")) is null
            ? With(device.Meta, $"{device.Id}-meta", new("provides", "unfencing")) : device.Meta;
        if (device.Agent!.Type != StorageFencing.ScsiAgent || device.Parameters.EffectiveValue("pcmk_host_map") is not { } map)
        {
            return device with { Meta = meta };
        }

        var parameters = Without(device.Parameters, pair => pair.Name == "pcmk_host_map");
        var hosts = new NameValue("pcmk_host_list", string.Join(' ', HostMap.Read(map).Select(one => one.Key)));
        return device with
        {
            Meta = meta,
            Parameters = parameters.FindFirst(hosts.Name) is null ? With(parameters, $"{device.Id}-params", hosts) : parameters,
        };
    }

    private static ValueList<AttributeSet> With(ValueList<AttributeSet> sets, string id, NameValue pair) =>
        sets is [var first, ..]
            ? [first with { Values = first.Values.Add(pair) }, .. sets.Skip(1)]
            : [AttributeSet.Of(id, [pair])];

    private static ValueList<AttributeSet> Without(ValueList<AttributeSet> sets, Func<NameValue, bool> isRemoved) =>
        [.. sets.Select(set => set with { Values = [.. set.Values.Where(pair => !isRemoved(pair))] })];

    private static List<int> VotesOf(Configuration configuration) =>
        [.. configuration.Nodes.Select(node => node.Votes)];

    private static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;
}
