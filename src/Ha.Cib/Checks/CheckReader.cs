using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using static Ha.InformationBase.ConfigFile.SectionValues;

namespace Ha.InformationBase.Checks;

/// <summary>Reads and validates the <c>check</c> of a resource or a balancer. A disabled check is null.</summary>
internal static class CheckReader
{
    private const int MaxRuns = 1000;

    private static readonly TimeSpan s_day = TimeSpan.FromDays(1);

    // A restart costs more than taking a server out, so a resource may stall for about as long as its host may.
    public static readonly ServiceCheck ResourceDefaults = new()
    {
        Interval = TimeSpan.FromSeconds(2), Timeout = TimeSpan.FromSeconds(3), Rise = 1, Fall = 3,
    };

    public static ServiceCheck? OfResource(FileScope scope)
    {
        var errors = scope.Diagnostics.ErrorCount;
        var check = Read(scope, ResourceDefaults);
        if (check is { Http: { } http })
        {
            var tolerant = http with { Statuses = HttpProbe.SuccessfulOrRedirected, DoubtsClientErrors = true };
            return check with
            {
                Port = check.Port ?? (http.IsTls ? 443 : 80), Http = scope.Texts("status").IsEmpty ? tolerant : http,
            };
        }

        if (check is { Command.IsEmpty: true, Port: null } && errors == scope.Diagnostics.ErrorCount)
        {
            Refuse(scope, "tcp", $"{scope.Path} does not say what to check", "write http = \"/\" and port = PORT, or tcp = PORT, or command = [/path]");
        }

        return check;
    }

    /// <summary>A server's check without http, tcp or command only adjusts the inherited one.</summary>
    public static ServiceCheck? OfServer(FileScope scope, ServiceCheck? inherited = null) => KindsIn(scope) switch
    {
        [] => Read(scope, inherited ?? new ServiceCheck()),
        ["command"] => Read(scope, new ServiceCheck { Interval = TimeSpan.FromSeconds(1) }),
        _ => Read(scope, new ServiceCheck()),
    };

    private static string[] KindsIn(FileScope scope) => Array.FindAll<string>(
        ["http", "tcp", "command"],
        key => scope.Raw(key) is not (null or HoconScalar { IsNull: true } or HoconArray { Items.Count: 0 }));

    // A URL or the value of tcp supplies the address and the port.
    private static ServiceCheck WithTarget(FileScope scope, string? http, ServiceCheck check)
    {
        if (http is not null && EndpointText.Url(http) is var (target, request))
        {
            return check with { Address = target.Address, Port = target.Port, Http = request };
        }

        if (CheckForms.WithAddress(scope.Text("tcp")) is not { } tcp)
        {
            return check;
        }

        if (AddressText.ParsePort(tcp) is { } port)
        {
            return check with { Port = port };
        }

        if (EndpointText.Endpoint(tcp) is { } endpoint)
        {
            return check with { Address = endpoint.Address, Port = endpoint.Port };
        }

        ReportInvalid(scope, "tcp", tcp, "write a port, or an IP address and a port such as \"127.0.0.1:8080\"");
        return check;
    }

    private static ServiceCheck? Read(FileScope scope, ServiceCheck defaults)
    {
        var (address, http) = (CheckForms.WithAddress(scope.Text("address")), CheckForms.WithAddress(scope.Text("http")));
        var (command, target) = (CheckMistakes.CommandOf(scope), WithTarget(scope, http, new ServiceCheck()));
        defaults = defaults with
        {
            Address = target.Address ?? defaults.Address, Port = target.Port ?? defaults.Port,
            Http = target.Http ?? defaults.Http,
        };
        var check = new ServiceCheck
        {
            Http = HttpOf(scope, defaults.Http?.Path ?? http, defaults.Http),
            Command = command.IsEmpty ? defaults.Command : command,
            User = AccountOf(scope, "user") is [_, ..] user ? user : defaults.User,
            Address = address is null ? defaults.Address : EndpointText.Address(address),
            Port = InRange(scope, "port", 1, ushort.MaxValue) ?? defaults.Port,
            Interval = DurationInRange(scope, "interval", TimeSpan.FromMilliseconds(100), s_day) ?? defaults.Interval,
            RetryInterval = DurationInRange(scope, "retry-interval", TimeSpan.FromMilliseconds(100), s_day)
                ?? defaults.RetryInterval,
            Timeout = DurationInRange(scope, "timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1))
                ?? defaults.Timeout,
            Rise = InRange(scope, "rise", 1, MaxRuns) ?? defaults.Rise,
            Fall = InRange(scope, "fall", 1, MaxRuns) ?? defaults.Fall,
            IsRemote = scope.Boolean("remote") ?? true,
        };
        if (address is not null && check.Address is null)
        {
            ReportInvalid(scope, "address", address, "write an IP address, such as 192.0.2.21");
        }

        if (KindsIn(scope) is [var one, var other, ..])
        {
            Refuse(scope, other, $"{scope.Path} has both {one} and {other}, but a health check can use only one of these settings", $"remove either '{one}' or '{other}' from the check");
        }
        else if (!command.IsEmpty && (!command[0].StartsWith('/') || command.Any(word => word.Contains('\0'))))
        {
            scope.Diagnostics.PrivateError(
                "HA2011", scope.PlaceOf("command"),
                $"{scope.Join("command")} has the invalid value '{NameChecks.ForDisplay(command[0].Split(' ')[0])}'",
                "use the program's absolute path, and make each argument a separate list item");
        }

        // A URL without a port leaves the choice to the key.
        var hasPort = target.Http is null || http!.Split('/')[2].EndsWith($":{target.Port}", StringComparison.Ordinal);
        CheckMistakes.OfKeys(scope, check, hasPort ? target : target with { Port = null });
        var isEnabled = scope.Boolean("enabled") ?? true;
        scope.RejectUnknownKeys(CheckSchema.OfServer);
        return isEnabled ? check : null;
    }

    private static HttpProbe? HttpOf(FileScope scope, string? path, HttpProbe? inherited)
    {
        var host = scope.Text("host") ?? CheckForms.HostOf(scope.Text("http")) ?? inherited?.Host ?? "";
        var isTls = scope.Boolean("tls") ?? inherited?.IsTls ?? false;
        var statuses = scope.Texts("status").Select(text => StatusOf(scope, text)).ToValueList();
        if (path is null)
        {
            if (host.Length > 0 || isTls || !statuses.IsEmpty)
            {
                Refuse(scope, "http", $"{scope.Path} sets 'tls', 'host' or 'status', which apply only to an HTTP check", "add http = \"/\"");
            }

            return null;
        }

        if (!path.StartsWith('/') || !HttpProbe.IsSafe(path))
        {
            ReportInvalid(scope, "http", path, $"write a path that starts with / or a URL with an IP address or localhost, in at most {HttpProbe.MaxLength} ASCII characters, and percent-encode spaces");
        }

        if (!HttpProbe.IsSafe(host))
        {
            ReportInvalid(scope, "host", host, "write a host name in ASCII, without spaces");
        }

        return new HttpProbe(
            path, host, isTls, statuses.IsEmpty ? inherited?.Statuses ?? HttpProbe.Successful : statuses);
    }

    private static (int First, int Last) StatusOf(FileScope scope, string text)
    {
        var codes = text.Split('-').Select(part =>
            int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var code) ? code : 0).ToList();
        if (codes.Count > 2 || codes[0] < 100 || codes[^1] > 599 || codes[0] > codes[^1])
        {
            ReportInvalid(scope, "status", text, "write status codes from 100 to 599, or ranges such as 200-299");
        }

        return (codes[0], codes[^1]);
    }

    private static void Refuse(FileScope scope, string key, string what, string fix) =>
        scope.Diagnostics.Error("HA2180", scope.PlaceOf(key), what, fix);
}
