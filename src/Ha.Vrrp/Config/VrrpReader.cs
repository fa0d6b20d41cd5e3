using System.Net;
using System.Text;
using Ha.Balancing;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Checks;
using Ha.Vrrp.Track;
using static Ha.InformationBase.ConfigFile.SectionValues;

namespace Ha.Vrrp.Config;

/// <summary>Reads and validates the vrrp section of a configuration file. Checks that need the actual host, such as the
/// subnets of an interface, are done elsewhere.</summary>
public static class VrrpReader
{
    /// <summary>The maximum length of a VRRP version 2 password, in bytes.</summary>
    public const int MaxPassword = 8;

    /// <summary>The minimum length of the key that signs advertisements, in bytes.</summary>
    public const int MinKey = 16;

    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMilliseconds(40_950);
    private static readonly string[] s_roles = ["active", "backup", "fault", "stopped"];
    private static readonly TimeSpan s_maxIntervalOfVersion2 = TimeSpan.FromSeconds(255);

    /// <summary>The <c>vrrp</c> section as it is handled in a cluster's configuration file: it is validated, but has no
    /// effect apart from a warning.</summary>
    public static AgentSection InClusterFile => new("vrrp", VrrpSchema.All)
    {
        Validate = static vrrp =>
        {
            _ = Read(vrrp);
            vrrp.Diagnostics.Warning(
                "HA2102", vrrp.Place, "the cluster ignores the vrrp section, which is only for standalone virtual routers",
                "use resources with the agent \"ha:virtual-router\", or run these routers separately with 'ha vrrp run FILE'");
        },
    };

    /// <summary>Parses a file and reads its vrrp and balancers sections.</summary>
    /// <param name="file">The file name, for messages.</param>
    /// <param name="bytes">The file's content.</param>
    /// <param name="isClusterFile">True to allow, and ignore, the other sections of a cluster configuration
    /// file.</param>
    /// <returns>The section, or null if there are errors; and all diagnostics in source order.</returns>
    public static (VrrpSection? Section, IReadOnlyList<Diagnostic> Diagnostics) ReadFile(
        string file, byte[] bytes, bool isClusterFile = false)
    {
        var document = HoconDocument.Parse(file, bytes);
        var context = new ReadContext();
        VrrpSection? section = null;
        if (document.Root is HoconObject root)
        {
            var scope = new FileScope(root, "", context);
            var user = "";
            section = scope.Object("vrrp") is { } vrrp ? Read(vrrp, out user) : null;

            // The balancers of a cluster's file belong to the cluster.
            if (root.Fields.All(field => field.Name is not ("cluster" or "resources"))
                && BalancerReader.ReadStandalone(scope, user) is { IsEmpty: false } balancers)
            {
                section = (section ?? new VrrpSection()) with { Balancers = balancers };
            }

            if (section is null && !context.Diagnostics.HasErrors && !document.HasErrors)
            {
                context.Diagnostics.Error(
                    "HA2003", scope.Place, "the file has no vrrp section", "add vrrp { routers { ... } }");
            }

            var sections = isClusterFile ? SchemaCatalog.Root.Keys.Select(key => key.Name) : ["vrrp", BalancerSchema.Key];
            scope.RejectUnknownKeys([.. sections], allowsVariables: true);
        }
        else if (document.Root is { } other)
        {
            context.Diagnostics.Error("HA2013", other.At, "the file must contain settings, such as vrrp { ... }, not a list ([...])");
        }

        IReadOnlyList<Diagnostic> all =
        [
            .. document.Diagnostics.Concat(context.Diagnostics.Items)
                .OrderBy(item => item.At.Line).ThenBy(item => item.At.Column),
        ];
        return (all.Any(item => item.Severity == Severity.Error) ? null : section, all);
    }

    internal static VrrpSection Read(FileScope vrrp) => Read(vrrp, out _);

    private static VrrpSection Read(FileScope vrrp, out string scriptUser)
    {
        var user = scriptUser = AccountOf(vrrp, "script-user");
        var checks = vrrp.Objects("checks").Select(item => CheckOf(item.Id, item.Body, user)).ToList();
        var names = checks.Select(check => check.Id).ToHashSet();
        var weighted = checks.Where(check => check.Weight != 0).Select(check => check.Id).ToHashSet();
        var routers = vrrp.Objects("routers").Select(item => RouterOf(item.Id, item.Body, names, user)).ToList();
        foreach (var router in routers.Where(router => !router.Preempt && router.TrackedChecks.Any(weighted.Contains)))
        {
            vrrp.Diagnostics.Warning(
                "HA2156", new Position(router.Origin.File, router.Origin.Line, router.Origin.Column),
                $"router '{router.Id}' has preemption disabled and tracks a check that has a 'weight'. When such a check fails, it only lowers the priority, which does not cause a failover without preemption",
                "remove 'weight' from each check in this router's 'track' block, so that a failure makes the router give up the virtual IPs; or set preempt = true");
        }

        var ids = routers.Select(router => router.Id).ToHashSet();
        var groups = vrrp.Objects("sync-groups").Select(item => GroupOf(item.Id, item.Body, ids)).ToList();
        CheckOneGroupPerRouter(vrrp, groups);
        var alerts = vrrp.Object("alerts") is { } scope ? AlertsOf(scope) : new VrrpAlerts();
        vrrp.RejectUnknownKeys(VrrpSchema.Root);
        return new VrrpSection
        {
            Checks = checks.ToValueList(),
            Routers = routers.ToValueList(),
            SyncGroups = groups.ToValueList(),
            Alerts = alerts,
        };
    }

    private static VrrpCheck CheckOf(string id, FileScope scope, string user)
    {
        var onFail = scope.Keyword("on-fail", "fault", "nothing");
        var weight = scope.Integer("weight");
        var (tcp, url) = (CheckForms.WithAddress(scope.Text("tcp")) ?? "", CheckForms.WithAddress(scope.Text("http")) ?? "");
        var (target, http) = TargetOf(scope, tcp, url);
        var check = new VrrpCheck
        {
            Id = id,
            Command = CheckMistakes.CommandOf(scope),
            User = AccountOf(scope, "user") is { Length: > 0 } own ? own : user,
            Interface = scope.Text("interface") ?? "",
            Process = scope.Text("process") ?? "",
            File = scope.Text("file") ?? "",
            Target = target,
            Http = http is null ? null : http with { Host = CheckForms.HostOf(scope.Text("http")) ?? "" },
            IfMissing = scope.Integer("if-missing"),
            Interval = DurationInRange(scope, "interval", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)) ?? TimeSpan.FromSeconds(1),
            Timeout = DurationInRange(scope, "timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1)) ?? TimeSpan.FromSeconds(1),
            Rise = InRange(scope, "rise", 1, 1000) ?? 1,
            Fall = InRange(scope, "fall", 1, 1000) ?? 1,
            IsFault = weight is null or 0 && onFail is not "nothing",
            Weight = InRange(scope, "weight", -253, 253) ?? 0,
            IsReversed = scope.Boolean("reverse") ?? false,
            Origin = scope.At,
        };
        string[] kinds = [check.Command.IsEmpty ? "" : "command", check.Interface, check.Process, check.File, tcp, url];
        if (kinds.Count(kind => kind.Length > 0) != 1)
        {
            scope.Diagnostics.Error(
                "HA2003", scope.Place, $"{scope.Path} must have exactly one of the settings command, interface, process, file, tcp, http",
                "for a track script, list the program and its arguments, such as command = [/usr/local/bin/check-web, --quiet]");
        }
        else if (!check.Command.IsEmpty && !check.Command[0].StartsWith('/'))
        {
            scope.Diagnostics.Error(
                "HA2011", scope.PlaceOf("command"), $"{scope.Join("command")} starts with '{check.Command[0].Split(' ')[0]}', which is not an absolute path",
                "use the program's absolute path, and make each argument a separate list item");
        }

        if (onFail is "fault" && weight is not null and not 0)
        {
            scope.Diagnostics.Error(
                "HA2011", scope.PlaceOf("weight"), $"{scope.Path} has both a weight and on-fail = fault",
                "remove one of them, because a failed check either causes the fault state or changes the priority");
        }

        scope.RejectUnknownKeys(VrrpSchema.Check);
        return check;
    }

    private static (IPEndPoint? Target, HttpProbe? Http) TargetOf(FileScope scope, string tcp, string url)
    {
        var (target, request) = (EndpointText.Endpoint(tcp), EndpointText.Url(url));
        if (tcp.Length > 0 && target is null)
        {
            ReportError(scope, "tcp", $"{scope.Join("tcp")} is '{NameChecks.ForDisplay(tcp)}', which is not an IP address with a port", "write an IP address and a port, such as \"127.0.0.1:3306\"");
        }

        if (url.Length > 0 && request is null)
        {
            ReportError(scope, "http", $"{scope.Join("http")} is not a valid URL for a check", "write a URL with an IP address and without spaces, such as \"http://127.0.0.1/healthz\"");
        }

        return (target ?? request?.Target, request?.Http);
    }

    private static VrrpRouter RouterOf(string id, FileScope scope, HashSet<string> checks, string user)
    {
        Require(scope, "vrid", "set vrid to a number from 1 to 255");
        Require(scope, "interface", "set 'interface' to an interface name, such as eth0");
        Require(scope, "addresses", "add addresses = [\"192.0.2.1/24\"]");
        Require(scope, "members", "add members { NODE { priority = 100 } }");
        var track = scope.Object("track");
        var announcement = scope.Object("garp");
        var router = new VrrpRouter
        {
            Id = id,
            Vrid = InRange(scope, "vrid", 1, 255) ?? 0,
            Version = scope.Keyword("version", "2", "3") is "2" ? 2 : 3,
            Interface = scope.Text("interface") ?? "",
            Addresses = TextsOf(scope, "addresses"),
            MoreAddresses = TextsOf(scope, "more-addresses"),
            Routes = TextsOf(scope, "routes"),
            Rules = TextsOf(scope, "rules"),
            Interval = scope.Duration("advertise-interval") ?? TimeSpan.FromSeconds(1),
            DownAfter = InRange(scope, "down-after", 2, 255) ?? 3,
            Preempt = scope.Boolean("preempt") ?? true,
            PreemptDelay = DurationInRange(scope, "preempt-delay", TimeSpan.Zero, TimeSpan.FromSeconds(1000)) ?? TimeSpan.Zero,
            StartupDelay = DurationInRange(scope, "startup-delay", TimeSpan.Zero, TimeSpan.FromSeconds(1000)) ?? TimeSpan.Zero,
            HasVirtualMac = scope.Boolean("virtual-mac") ?? false,
            KeepsPrefixes = scope.Boolean("virtual-mac-prefix") ?? false,
            Accepts = scope.Boolean("accept") ?? true,
            IsUnicast = scope.Keyword("transport", "multicast", "unicast") is "unicast",
            Peers = TextsOf(scope, "peers"),
            MinTtl = InRange(scope, "min-ttl", 0, 255) ?? 0,
            Checksum = scope.Keyword("checksum", "auto", "rfc9568", "rfc5798") ?? "auto",
            Password = scope.Text("password") ?? "",
            Key = scope.Text("key") ?? "",
            KeyMode = scope.Keyword("key-mode", "receive", "permissive", "enforce") ?? "enforce",
            Members = scope.Objects("members").Select(item => MemberOf(item.Id, item.Body, item.At)).ToValueList(),
            TrackedChecks = track is null ? [] : ReadReferences(track, "checks", checks, "check"),
            TrackedInterfaces = track?.Texts("interfaces") ?? [],
            Announcements = announcement is null ? 5 : InRange(announcement, "on-active", 1, 10) ?? 5,
            AnnounceRepeat = announcement?.Duration("repeat-after") ?? TimeSpan.FromSeconds(5),
            AnnounceRefresh = announcement?.Duration("refresh") ?? TimeSpan.Zero,
            Notify = scope.Texts("notify"),
            IsNotifiedAsKeepalived = scope.Keyword("notify-form", "ha", "keepalived") is "keepalived",
            NotifiesBackupOnStop = scope.Boolean("notify-backup-on-stop") ?? true,
            NotifyOf = ValueMap<ValueList<string>>.Of(s_roles
                .Select(role => KeyValuePair.Create(role, scope.Texts($"notify-{role}")))
                .Where(role => !role.Value.IsEmpty)),
            NotifyUser = AccountOf(scope, "notify-user") is { Length: > 0 } own ? own : user,
            NotifyTimeout = DurationInRange(scope, "notify-timeout", TimeSpan.Zero, TimeSpan.FromHours(1))
                ?? TimeSpan.FromSeconds(10),
            Origin = scope.At,
            Places = ValueMap<Origin>.Of(scope.Fields.Select(field =>
                KeyValuePair.Create(field.Name, FileScope.OriginOf(field.Value.At)))),
        };
        CheckCombinations(scope, router);
        scope.RejectUnknownKeys(VrrpSchema.Router);
        track?.RejectUnknownKeys(VrrpSchema.Track);
        announcement?.RejectUnknownKeys(VrrpSchema.Announcement);
        return router;
    }

    // Checks the rules that involve several keys. Each key has already been validated on its own.
    private static void CheckCombinations(FileScope scope, VrrpRouter router)
    {
        var interval = router.Interval;
        var says = $"{scope.Join("advertise-interval")} is '{HoconUnits.Show(interval)}'";
        if (router.Version == 2 && (interval.Ticks % TimeSpan.TicksPerSecond != 0 || interval > s_maxIntervalOfVersion2
            || interval == TimeSpan.Zero))
        {
            ReportError(scope, "advertise-interval", $"{says}, but VRRP version 2 supports only whole seconds from 1s to 255s", "change the interval, or set version = 3");
        }
        else if (router.Version == 3 && (interval.Ticks % s_minInterval.Ticks != 0 || interval < s_minInterval
            || interval > s_maxInterval))
        {
            ReportError(scope, "advertise-interval", $"{says}, but VRRP version 3 supports only multiples of 10ms, up to 40950ms", "");
        }

        if (router.Password.Length > 0 && router.Version == 3)
        {
            ReportError(scope, "password", $"{scope.Path} has a password, which VRRP version 3 does not support", "set version = 2, or replace 'password' with the setting 'key' (a shared key that signs advertisements)");
        }
        else if (Encoding.UTF8.GetByteCount(router.Password) > MaxPassword)
        {
            ReportError(scope, "password", $"{scope.Join("password")} is longer than {MaxPassword} bytes", "shorten the password on all members of the virtual router");
        }

        if (router.Key.Length > 0 && Encoding.UTF8.GetByteCount(router.Key) < MinKey)
        {
            ReportError(scope, "key", $"{scope.Join("key")} is shorter than {MinKey} bytes", "use a long random string as the key");
        }

        if (!router.IsUnicast && !router.Peers.IsEmpty)
        {
            ReportError(scope, "peers", $"{scope.Path} has peers, but its transport is multicast", "set transport = unicast");
        }

        foreach (var (key, command) in router.NotifyOf.Select(role => ($"notify-{role.Key}", role.Value))
            .Append(("notify", router.Notify)))
        {
            if (!command.IsEmpty && !command[0].StartsWith('/'))
            {
                ReportError(scope, key, $"{scope.Join(key)} starts with '{command[0]}', which is not an absolute path", "use the program's absolute path");
            }
        }
    }

    private static VrrpMember MemberOf(string node, FileScope scope, Position at)
    {
        scope.Context.References.Add(new NameReference(NameKind.Node, node, at, scope.Path));
        var member = new VrrpMember
        {
            Node = node,
            Priority = InRange(scope, "priority", 1, 255) ?? 100,
            Interface = scope.Text("interface") ?? "",
            Address = scope.Text("address") ?? "",
            Origin = FileScope.OriginOf(at),
        };
        scope.RejectUnknownKeys(VrrpSchema.Member);
        return member;
    }

    private static VrrpSyncGroup GroupOf(string id, FileScope scope, HashSet<string> routers)
    {
        Require(scope, "routers", "add routers = [ID, ID]");
        var group = new VrrpSyncGroup(id, ReadReferences(scope, "routers", routers, "router"), scope.At);
        scope.RejectUnknownKeys(VrrpSchema.SyncGroup);
        return group;
    }

    private static VrrpAlerts AlertsOf(FileScope scope)
    {
        var alerts = new VrrpAlerts
        {
            Fifo = scope.Text("fifo") ?? "",
            Webhook = scope.Text("webhook") ?? "",
            SmtpServer = scope.Text("smtp-server") ?? "",
            SmtpFrom = scope.Text("smtp-from") ?? "",
            SmtpTo = scope.Texts("smtp-to"),
        };
        if (alerts.Webhook.Length > 0 && !(Uri.TryCreate(alerts.Webhook, UriKind.Absolute, out var address)
            && address.Scheme is "http" or "https"))
        {
            ReportError(scope, "webhook", $"{scope.Join("webhook")} is '{alerts.Webhook}', which is not a valid URL", "use a URL that starts with http:// or https://");
        }

        if (alerts.SmtpServer.Length > 0 && (alerts.SmtpFrom.Length == 0 || alerts.SmtpTo.IsEmpty))
        {
            ReportError(scope, "smtp-server", $"{scope.Path} sets smtp-server, but the sender or the recipients are missing", "set both smtp-from and smtp-to");
        }

        scope.RejectUnknownKeys(VrrpSchema.Alerts);
        return alerts;
    }

    private static void CheckOneGroupPerRouter(FileScope vrrp, IReadOnlyList<VrrpSyncGroup> groups)
    {
        foreach (var pair in groups.SelectMany(group => group.Routers.Select(router => (router, group)))
            .GroupBy(pair => pair.router, StringComparer.Ordinal).Where(several => several.Count() > 1))
        {
            var second = pair.Last().group;
            vrrp.Diagnostics.Error(
                "HA2001", new Position(second.Origin.File, second.Origin.Line, second.Origin.Column),
                $"router '{pair.Key}' is in two sync groups: {string.Join(", ", pair.Select(item => item.group.Id))}",
                "merge these groups into one");
        }
    }

    private static ValueList<VrrpAddressText> TextsOf(FileScope scope, string name)
    {
        var texts = scope.Texts(name);
        var items = (scope.Raw(name) as HoconArray)?.Items.OfType<HoconScalar>().ToList() ?? [];
        return texts.Select((text, index) => new VrrpAddressText(
            text, FileScope.OriginOf(index < items.Count ? items[index].At : scope.PlaceOf(name)))).ToValueList();
    }

    private static ValueList<string> ReadReferences(
        FileScope scope, string name, HashSet<string> known, string kind)
    {
        var texts = scope.Texts(name);
        foreach (var one in texts.Where(one => !known.Contains(one)))
        {
            scope.Diagnostics.Error(
                "HA2022", scope.PlaceOf(name), $"{scope.Join(name)}: there is no {kind} '{one}'", scope.Diagnostics.Suggest(one, known));
        }

        return texts;
    }

    private static void Require(FileScope scope, string name, string what)
    {
        if (scope.Raw(name) is null)
        {
            scope.Diagnostics.Error("HA2003", scope.Place, $"{scope.Path} has no {name}", what);
        }
    }
}
