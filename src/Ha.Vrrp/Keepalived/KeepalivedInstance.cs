using System.Globalization;
using Ha.Hocon;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts one keepalived vrrp_instance to a virtual router definition.</summary>
internal sealed class KeepalivedInstance
{
    private const int MaxPassword = 8;

    private readonly KeepalivedFile _file;
    private readonly List<(string Name, HoconValue Value)> _router = [];
    private readonly List<(string, HoconValue)> _member = [];
    private readonly List<(string, HoconValue)> _track = [];
    private readonly List<(string, HoconValue)> _announce = [];
    private readonly List<string> _checks = [];
    private readonly List<string> _interfaces = [];
    private readonly List<KeepalivedStatement> _peers = [];

    // The interfaces that the addresses and routes name. keepalived tracks them without a track_interface.
    private readonly List<string> _devices = [];
    private readonly KeepalivedStatement _instance;
    private readonly KeepalivedAddresses _addresses;
    private readonly KeepalivedNotifyScripts _notifyScripts;
    private readonly KeepalivedGroup? _group;
    private int _version;

    // True if keepalived gives this instance priority 255: either the priority is set to 255, or it is unset and the
    // state is MASTER.
    private bool _isHighest;

    private KeepalivedInstance(KeepalivedFile file, KeepalivedStatement instance)
    {
        (_file, _instance, _version) = (file, instance, file.Version);
        _notifyScripts = new KeepalivedNotifyScripts(file);
        _group = file.GroupOf(instance.Value);
        var block = instance.Block ?? [];
        var isSourceUnset = block.Any(line => line.Name is "unicast_peer" or "vrrp_unicast_peer")
            && !block.Any(line => line.Name is "unicast_src_ip" or "mcast_src_ip" or "vrrp_unicast_bind");
        _addresses = new KeepalivedAddresses(file, _devices, isSourceUnset);
    }

    /// <summary>Converts the instance. Notes and errors are recorded in <paramref name="file"/>.</summary>
    public static HoconObject Of(KeepalivedFile file, KeepalivedStatement instance)
    {
        var result = new KeepalivedInstance(file, instance);
        var block = instance.Block ?? [];
        var hasIpv6 = block.Where(line => line.Name == "virtual_ipaddress")
            .SelectMany(line => line.Block ?? []).Any(line => line.Name.Contains(':', StringComparison.Ordinal));
        var version = block.FirstOrDefault(line => line.Name == "version");
        result._version = hasIpv6 ? 3 : version?.Value switch
        {
            "3" => 3,
            "2" => 2,
            _ => file.Version,
        };
        if (hasIpv6 && version?.Value == "2")
        {
            file.Note(version, "was changed to 3, because VRRP version 2 does not support IPv6; set version 3 on the other hosts of this vrrp_instance too");
        }

        // As in keepalived, an instance with state MASTER ignores nopreempt and preempt_delay.
        var isActive = block.FirstOrDefault(line => line.Name == "state")?.Value == "MASTER";
        var priority = block.LastOrDefault(line => line.Name == "priority");
        result._isHighest = priority is null ? isActive : priority.Value == "255";
        if (priority is null && isActive)
        {
            result._member.Add(("priority", HoconWriter.Text("254")));
            file.Note(instance, "has state MASTER and no priority, which keepalived treats as the highest priority; it was imported with priority 254");
        }

        // With AH authentication (VRRP version 2 only), keepalived starts the instance as a backup regardless of its
        // state.
        var isAtOnce = isActive && !(result._version == 2 && block.Where(line => line.Name == "authentication")
            .SelectMany(line => line.Block ?? []).Any(line => line is { Name: "auth_type", Value: "AH" }));
        foreach (var statement in block)
        {
            if ((isActive && statement.Name == "preempt_delay")
                || ((isAtOnce || result._isHighest) && statement.Name == "nopreempt"))
            {
                file.Note(statement, isActive
                    ? "was skipped, because it has no effect with state MASTER" : "was skipped, because it has no effect with priority 255");
                continue;
            }

            result.Take(statement);
        }

        foreach (var track in result._group?.Tracks ?? [])
        {
            result.TakeTrack(track, result._group!.Source, hasWeights: true);
        }

        return result.BuildRouter(instance);
    }

    private void Take(KeepalivedStatement statement)
    {
        switch (statement.Name)
        {
            case "interface":
                Add("interface", HoconWriter.Text(statement.Value));
                break;
            case "virtual_router_id":
                Add("vrid", _file.Number(statement, statement.Value, 1, 255));
                break;
            case "priority":
                if (_file.Number(statement, statement.Value, 1, 255) is { } priority)
                {
                    // Import priority 255 as 254. keepalived treats 255 as just a high priority, but VRRP reserves it
                    // for the address owner.
                    var isHighest = priority is HoconScalar { Text: "255" };
                    _member.Insert(0, ("priority", isHighest ? HoconWriter.Text("254") : priority));
                    if (isHighest)
                    {
                        _file.Note(statement, "was changed to 254, because 255 is reserved for a host that has the virtual IP as a permanent address; give the other hosts a priority of 253 or less");
                    }
                }

                break;
            case "advert_int":
                TakeInterval(statement);
                break;
            case "down_timer_adverts" when statement.Value == "1":
                Add("down-after", HoconWriter.Text("2"));
                _file.Lose(statement, "was changed to 2, because with a value of 1, a single lost advertisement would make two routers active");
                break;
            case "down_timer_adverts":
                Add("down-after", _file.Number(statement, statement.Value, 2, 255));
                break;
            case "nopreempt":
                Add("preempt", HoconWriter.Text("false"));
                break;
            case "preempt":
                _router.RemoveAll(item => item.Name == "preempt");
                break;
            case "version":
                break;
            case "preempt_delay":
                TakeDelay(statement);
                break;
            case "use_vmac":
                TakeVirtualMac(statement);
                break;
            case "virtual_ipaddress":
                Add("addresses", _addresses.Of(statement));
                break;
            case "virtual_ipaddress_excluded":
                Add("more-addresses", _addresses.Of(statement));
                break;
            case "virtual_routes":
                Add("routes", KeepalivedRoutes.Of(_file, statement, _devices));
                break;
            case "virtual_rules":
                Add("rules", KeepalivedRoutes.Of(_file, statement, _devices));
                break;
            case "authentication":
                TakePassword(statement);
                break;
            default:
                TakeMore(statement);
                break;
        }
    }

    private void TakeMore(KeepalivedStatement statement)
    {
        switch (statement.Name)
        {
            case "unicast_src_ip" or "mcast_src_ip" or "vrrp_unicast_bind":
                _member.RemoveAll(item => item.Item1 == "address");
                _member.Add(("address", HoconWriter.Text(WithoutPrefix(statement.Value))));
                NoteOldName(statement, "unicast_src_ip");
                break;
            case "unicast_peer" or "vrrp_unicast_peer":
                TakePeers(statement);
                NoteOldName(statement, "unicast_peer");
                break;
            case "track_script" or "track_process" or "track_file" or "track_interface":
                TakeTrack(statement, _instance, _group?.HasWeights ?? true);
                break;
            case "garp_master_delay":
                AddAnnounce("repeat-after", _file.Seconds(statement, statement.Value));
                break;
            case "garp_master_repeat":
                AddAnnounce("on-active", _file.Number(statement, statement.Value, 1, 10));
                break;
            case "garp_master_refresh":
                AddAnnounce("refresh", _file.Seconds(statement, statement.Value));
                break;
            case "notify" or "notify_master" or "notify_backup" or "notify_fault" or "notify_stop":
                _notifyScripts.Take(statement, "INSTANCE");
                break;
            case "no_accept":
                Add("accept", HoconWriter.Text("false"));
                break;
            default:
                _file.Drop(statement);
                break;
        }
    }

    private void TakeVirtualMac(KeepalivedStatement statement)
    {
        Add("virtual-mac", HoconWriter.Text("true"));
        Add("virtual-mac-prefix", HoconWriter.Text("true"));
        if (statement.Words.Count > 1)
        {
            _file.Lose(statement, $"was imported without the device name {statement.Value}; "
                + "update references to that name, because ha names the device vr4.VRID.INDEX (for IPv6, vr6.VRID.INDEX), where INDEX is the number that 'ip link' shows for the router's interface");
        }
    }

    // Converts advert_int. If the instance's VRRP version cannot encode the interval in an advertisement, the interval
    // is rounded or clamped as keepalived does.
    private void TakeInterval(KeepalivedStatement statement)
    {
        if (!KeepalivedFile.TrySeconds(statement.Value, out var seconds))
        {
            Add("advertise-interval", _file.Seconds(statement, statement.Value));
            return;
        }

        var sent = seconds is < 0.01m or > 255 ? 1
            : _version == 3 ? Math.Min(Math.Round(seconds, 2, MidpointRounding.AwayFromZero), 40.95m)
            : Math.Max(1, Math.Round(seconds, MidpointRounding.AwayFromZero));
        if (sent != seconds)
        {
            _file.Note(statement, string.Create(
                CultureInfo.InvariantCulture, $"was changed to {sent:0.##}, as keepalived does, because VRRP version {_version} does not support an interval of {seconds} s"));
        }

        Add("advertise-interval", _file.Seconds(statement, sent.ToString(CultureInfo.InvariantCulture)));
    }

    private void TakeDelay(KeepalivedStatement statement)
    {
        const int MaxSeconds = 1000;
        if (KeepalivedFile.TrySeconds(statement.Value, out var seconds) && seconds > MaxSeconds)
        {
            _file.Note(statement, $"was skipped, because it is longer than {MaxSeconds} seconds; keepalived ignores it too");
            return;
        }

        Add("preempt-delay", _file.Seconds(statement, statement.Value));
    }

    private void NoteOldName(KeepalivedStatement statement, string name)
    {
        if (statement.Name.StartsWith("vrrp_unicast", StringComparison.Ordinal))
        {
            _file.Note(statement, $"is an obsolete keyword from a patched keepalived, and was imported as {name}");
        }
    }

    private void TakePassword(KeepalivedStatement block)
    {
        var kind = (block.Block ?? []).LastOrDefault(line => line.Name == "auth_type");
        var pass = (block.Block ?? []).LastOrDefault(line => line.Name == "auth_pass");
        if (kind?.Value is "AH" or "2" && _version == 2)
        {
            _file.Lose(block, "was skipped, because AH is not supported; routers that still use AH will ignore this router's advertisements");
            return;
        }

        if (kind?.Value is not ("PASS" or "1") || pass is null)
        {
            _file.Note(block, "was skipped, because only auth_type PASS with an auth_pass can be imported; the router uses no password");
            return;
        }

        if (_version == 3)
        {
            _file.Note(block, "was skipped, because VRRP version 3 does not support passwords; keepalived ignores it too");
            return;
        }

        // keepalived uses only the first eight characters.
        if (pass.Value.Length > MaxPassword)
        {
            _file.Note(pass, $"was truncated to {MaxPassword} characters, as keepalived does");
        }

        Add("password", HoconWriter.Text(pass.Value[..Math.Min(MaxPassword, pass.Value.Length)]));
    }

    private void TakePeers(KeepalivedStatement statement)
    {
        List<string> peers =
            [.. statement.Block is { } block ? block.Select(line => line.Name) : statement.Words.Skip(1)];
        if (peers.Count == 0)
        {
            _file.Note(statement, "was skipped, because it lists no peer; keepalived ignores it too");
            return;
        }

        if (statement is { Name: "unicast_peer", Block: null })
        {
            _file.Lose(statement, "has no braces around its address. The peer was imported, but keepalived ignores it and misreads the next lines. "
                + "Add the braces in keepalived.conf on all hosts before you migrate, so that hosts that still run keepalived behave like those that run ha");
        }

        Add("transport", HoconWriter.Text("unicast"));
        Add("peers", KeepalivedFile.Texts(peers.Select(WithoutPrefix)));
        _peers.AddRange(statement.Block ?? []);
    }

    // keepalived ignores a prefix length after the address of a peer or source.
    private static string WithoutPrefix(string address) => address.Split('/')[0];

    // Each peer is "ADDRESS [min_ttl N] [max_ttl N]". A router has one min-ttl for all peers, so the lowest value is
    // used.
    private void TakeTimesToLive(IReadOnlyList<KeepalivedStatement> peers)
    {
        var least = peers.Select(peer =>
            peer.Words.SkipWhile(word => word != "min_ttl").Skip(1).FirstOrDefault() is { } text
            && byte.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : (byte)0).ToList();
        if (least.Exists(number => number > 0))
        {
            Add("min-ttl", HoconWriter.Text(least.Min().ToString(CultureInfo.InvariantCulture)));
        }

        foreach (var (peer, number) in peers.Zip(least))
        {
            if (number > least.Min())
            {
                _file.LoseAt(peer, $"min_ttl of unicast_peer {peer.Name} was lowered from {number} to {least.Min()}, because ha applies the lowest min_ttl to all peers of a router");
            }

            if (peer.Words.Contains("max_ttl") && !peer.Words.Contains("255"))
            {
                _file.LoseAt(peer, $"the option 'max_ttl' of unicast_peer {peer.Name} is not supported and was skipped");
            }
        }
    }

    // Converts a track_* block. Each of its lines is "NAME [weight N [reverse]]" and names a check, or a network
    // interface that must be up.
    private void TakeTrack(KeepalivedStatement statement, KeepalivedStatement block, bool hasWeights)
    {
        var isInterface = statement.Name == "track_interface";
        foreach (var line in statement.Block ?? [])
        {
            var subject = $"{statement.Name} {line.Name}";
            var known = isInterface
                ? new KeepalivedCheck($"interface-{line.Name}", [("interface", HoconWriter.Text(line.Name))], 0, false)
                : _file.Checks.GetValueOrDefault(line.Name);
            if (known is null)
            {
                _file.NoteAt(line, $"{subject} was skipped, because the vrrp_script, track file or track process with this name is not defined, or was itself skipped by the import");
                continue;
            }

            if (known.Source is { } source && !_file.IsBefore(source, block))
            {
                _file.NoteAt(line, $"{subject} was skipped, because keepalived ignores a check that is defined further down in the file; to use the check, define it above this block");
                continue;
            }

            var own = line.Words.Count > 2 && line.Words[1] == "weight"
                ? known.WithWeight(_file, line, [.. line.Words.Skip(2)]) ?? known : known;
            if (isInterface && _isHighest)
            {
                _file.NoteAt(line, $"{subject} was skipped, because keepalived does not track interfaces for a router with priority 255");
                continue;
            }

            if (own.Weight != 0 && (_isHighest || !hasWeights))
            {
                _file.NoteAt(line, isInterface ? $"the weight of {subject} was skipped, because vrrp_instance {_instance.Value} is in a sync group"
                    : _isHighest ? $"{subject} was skipped, because weighted checks do not apply to a router with priority 255"
                    : $"{subject} was skipped, because weighted checks do not apply to a router in a sync group");
                if (!isInterface)
                {
                    continue;
                }

                own = own with { Weight = 0 };
            }

            if (isInterface && own is { Weight: 0, IsReversed: false })
            {
                _interfaces.Add(line.Name);
                continue;
            }

            Track(own == known && !isInterface ? known : own.WithWeightedName(known.Name));
        }
    }

    private void Track(KeepalivedCheck check)
    {
        _file.Checks.TryAdd(check.Name, check);
        _file.Tracked.Add(check.Name);
        _checks.Add(check.Name);
    }

    private HoconObject BuildRouter(KeepalivedStatement instance)
    {
        foreach (var need in (string[])["vrid", "interface"])
        {
            if (!_router.Exists(item => item.Name == need))
            {
                _file.Problems.Add($"{instance.Line}: vrrp_instance {instance.Value} has no {(need == "vrid" ? "virtual_router_id" : need)}");
            }
        }

        // An instance without addresses can move a cloud provider's address with its notify scripts.
        Add("addresses", KeepalivedFile.Texts([]));
        Add("startup-delay", _file.StartupDelay);
        _router.Insert(0, ("version", HoconWriter.Text(_version == 3 ? "3" : "2")));
        if (_checks.Count > 0)
        {
            _track.Insert(0, ("checks", KeepalivedFile.Texts(_checks)));
        }

        TakeTimesToLive(_peers);
        var own = (_router.Find(item => item.Name == "interface").Value as HoconScalar)?.Text;
        _interfaces.AddRange([.. _devices.Where(device => device != own).Except(_interfaces)]);
        if (_interfaces.Count > 0)
        {
            _track.Add(("interfaces", KeepalivedFile.Texts(_interfaces)));
        }

        if (_track.Count > 0)
        {
            _router.Add(("track", HoconWriter.Object(_track)));
        }

        KeepalivedStatement Inherited(string name) =>
            instance with { Words = [$"{name}, which vrrp_instance {instance.Value} inherits from global_defs,"] };
        Default("repeat-after", _file.AnnounceDelay, text => _file.Seconds(Inherited("vrrp_garp_master_delay"), text));
        Default("on-active", _file.AnnounceCount, text => _file.Number(Inherited("vrrp_garp_master_repeat"), text, 1, 10));
        Default("refresh", _file.AnnounceRefresh, text => _file.Seconds(Inherited("vrrp_garp_master_refresh"), text));
        if (_announce.Count > 0)
        {
            _router.Add(("garp", HoconWriter.Object(_announce)));
        }

        // The routers of a sync group change state together, so the group's notify scripts are attached to one
        // router only. A script for one role gets no arguments, so it can go to any router that has none for that role.
        foreach (var notify in _group?.NotifyStatements ?? [])
        {
            var free = _group!.Routers.FirstOrDefault(
                router => notify.Name == "notify" || !_file.HasStatement(router, notify.Name));
            if ((free ?? _group.Routers[0]) == instance.Value)
            {
                _notifyScripts.Take(notify, "GROUP");
            }
        }

        _router.AddRange(_notifyScripts.Entries());
        _router.Add(("members", HoconWriter.Object([(_file.Node, HoconWriter.Object(_member))])));
        return HoconWriter.Object(_router);
    }

    private void Default(string name, string text, Func<string, HoconValue?> read)
    {
        if (text.Length > 0 && !_announce.Exists(item => item.Item1 == name))
        {
            AddAnnounce(name, read(text));
        }
    }

    private void Add(string name, HoconValue? value)
    {
        // keepalived joins repeated blocks, such as two virtual_ipaddress blocks. Of other repeated
        // statements, the last counts.
        var before = _router.FindIndex(item => item.Name == name);
        if (value is HoconArray more && before >= 0 && _router[before].Value is HoconArray known)
        {
            _router[before] = (name, HoconWriter.List(known.Items.Concat(more.Items)));
        }
        else if (value is not null && before >= 0)
        {
            _router[before] = (name, value);
        }
        else if (value is not null)
        {
            _router.Add((name, value));
        }
    }

    private void AddAnnounce(string name, HoconValue? value)
    {
        if (value is not null)
        {
            _announce.RemoveAll(item => item.Item1 == name);
            _announce.Add((name, value));
        }
    }
}
