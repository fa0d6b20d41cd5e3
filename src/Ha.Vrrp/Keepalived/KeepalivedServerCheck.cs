using System.Globalization;
using System.Net;
using Ha.Hocon;
using static Ha.Vrrp.Keepalived.KeepalivedVirtualServer;

namespace Ha.Vrrp.Keepalived;

/// <summary>Converts the health checker of a real_server, with keepalived's defaults. Source:
/// keepalived.conf(5).</summary>
internal static class KeepalivedServerCheck
{
    private static readonly string[] s_supported = ["HTTP_GET", "SSL_GET", "MISC_CHECK", "TCP_CHECK", "SMTP_CHECK"];

    /// <summary>True for a setting that a checker inherits from its real_server, and that from its
    /// virtual_server.</summary>
    public static bool IsInherited(string name) =>
        name is "delay_loop" or "connect_timeout" or "retry" or "nb_get_retry" or "delay_before_retry" or "virtualhost";

    /// <summary>Returns the check of a real_server, and reports the statements that are dropped.</summary>
    /// <param name="target">The address and port of the imported server.</param>
    /// <param name="port">The port that keepalived checks by default.</param>
    public static HoconValue Of(
        KeepalivedFile file, KeepalivedStatement service, KeepalivedStatement server, IPEndPoint target, int port)
    {
        if (CheckerOf(file, server) is not { } checker)
        {
            return HoconWriter.Object([("enabled", HoconWriter.Text("false"))]);
        }

        KeepalivedStatement? Setting(params string[] names) =>
            Last(checker, names) ?? Last(server, names) ?? Last(service, names);
        HoconValue? Seconds(string fallback, params string[] names) => Setting(names) is { Value: not "0" } own
            ? file.Seconds(own, own.Value) : HoconWriter.Text(fallback);

        var isScript = checker.Name == "MISC_CHECK";
        var entries = isScript ? ScriptOf(file, checker)
            : checker.Name is "TCP_CHECK" or "SMTP_CHECK" ? [] : HttpOf(file, checker, Setting("virtualhost"));
        if (Last(checker, "connect_ip") is { } address && address.Value != target.Address.ToString())
        {
            entries.Add(("address", HoconWriter.Text(address.Value)));
        }

        if ((Last(checker, "connect_port")?.Value ?? Text(port)) is var checkedPort && checkedPort != Text(target.Port))
        {
            entries.Add(("port", HoconWriter.Text(checkedPort)));
        }

        var retries = RetryOf(file, checker, server, service) is { } retry
            && file.Number(retry, retry.Value, 0, 999) is HoconScalar count
            ? int.Parse(count.Text, CultureInfo.InvariantCulture) : isScript ? 0 : 1;
        var interval = Seconds("60s", "delay_loop");
        entries.Add(("interval", interval));
        entries.Add(("timeout", !isScript ? Seconds("5s", "connect_timeout")
            : Setting("misc_timeout") is { Value: not "0" } timeout ? file.Seconds(timeout, timeout.Value) : interval));
        entries.Add(("rise", HoconWriter.Text("1")));
        entries.Add(("fall", HoconWriter.Text(Text(retries + 1))));
        if (retries > 0)
        {
            // The defaults are those of keepalived.conf(5).
            entries.Add(("retry-interval", Seconds(checker.Name is "HTTP_GET" or "SSL_GET" ? "3s" : "1s", "delay_before_retry")));
        }

        DropOthers(file, checker);
        return HoconWriter.Object(
            entries.Where(entry => entry.Value is not null).Select(entry => (entry.Name, entry.Value!)));
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    // Only a checker's own retry may be 0.
    private static KeepalivedStatement? RetryOf(
        KeepalivedFile file, KeepalivedStatement checker, params KeepalivedStatement[] outer)
    {
        var inherited = outer.Select(block => Last(block, "retry", "nb_get_retry")).OfType<KeepalivedStatement>()
            .ToLookup(retry => retry.Value == "0");
        foreach (var retry in inherited[true])
        {
            file.NoteOnce(retry, "0 was skipped; keepalived ignores it too, except inside a checker");
        }

        return Last(checker, "retry", "nb_get_retry") ?? inherited[false].FirstOrDefault();
    }

    private static bool HasPath(KeepalivedStatement url) => Last(url, "path") is not null;

    // A server has one check here, so the most thorough of its checkers is imported.
    private static KeepalivedStatement? CheckerOf(KeepalivedFile file, KeepalivedStatement server)
    {
        var byUse = (server.Block ?? []).ToLookup(one => one.Name is not ("HTTP_GET" or "SSL_GET")
            || (one.Block ?? []).Any(url => url.Name == "url" && HasPath(url)));
        foreach (var ignored in byUse[false])
        {
            file.Note(ignored, "was skipped, because it has no url with a path; keepalived ignores it too");
        }

        var statements = byUse[true].ToList();
        var checker = s_supported.SelectMany(name => statements.Where(one => one.Name == name)).FirstOrDefault();
        if (checker is { Name: "MISC_CHECK" } && Last(checker, "misc_path") is not { Value.Length: > 0 })
        {
            file.Problems.Add($"{checker.Line}: MISC_CHECK has no misc_path; specify the absolute path of a program");
        }

        if (checker is { Name: "SMTP_CHECK" })
        {
            file.Lose(checker, "is not supported and was replaced by a check that only opens a TCP connection; to test the SMTP dialog, use a script");
        }

        var isDiscarded = checker is { Name: "MISC_CHECK" } && Last(checker, "user") is null && file.DiscardsScript(checker);
        foreach (var statement in statements.Where(one => !ReferenceEquals(one, checker)))
        {
            if (s_supported.Contains(statement.Name))
            {
                file.Lose(statement, $"was skipped, because ha supports only one check per real_server, and {checker!.Name} was imported; combine the checks in a script");
            }
            else if (statement.Name.EndsWith("_CHECK", StringComparison.Ordinal))
            {
                file.Lose(statement, "is not supported and was skipped; replace it with TCP_CHECK, HTTP_GET, SSL_GET or MISC_CHECK");
            }
            else if (statement.Name is "notify_up" or "notify_down")
            {
                file.Lose(statement, "is not supported and was skipped, so its script no longer runs; ha only logs when a real_server goes up or down. "
                    + "If the script moved a virtual IP when this real_server failed, add a tcp or http check of the real_server under vrrp.checks in the generated file, "
                    + "and list it in the router's 'track' block; the router then gives up the IP when the check fails");
            }
            else if (statement.Name is not ("weight" or "lb_kind" or "lvs_method") && !IsInherited(statement.Name))
            {
                Drop(file, statement);
            }
        }

        return isDiscarded ? null : checker;
    }

    private static List<(string Name, HoconValue? Value)> ScriptOf(KeepalivedFile file, KeepalivedStatement checker)
    {
        var user = Last(checker, "user") is { } own ? KeepalivedFile.Account(own) : file.ScriptUser;
        return
        [
            ("command", Last(checker, "misc_path") is { } path
                ? KeepalivedChecks.CommandOf(file, path) : KeepalivedFile.Texts([])),
            ("user", user.Length > 0 ? HoconWriter.Text(user) : null),
        ];
    }

    private static List<(string Name, HoconValue? Value)> HttpOf(
        KeepalivedFile file, KeepalivedStatement checker, KeepalivedStatement? host)
    {
        var urls = (checker.Block ?? []).Where(statement => statement.Name == "url" && HasPath(statement)).ToList();
        foreach (var other in urls.Skip(1))
        {
            file.Lose(other, "was skipped, because a check requests only one URL (the first); to test several URLs, use a script");
        }

        var url = urls[0];
        foreach (var statement in (url.Block ?? []).Where(one => one.Name is not ("path" or "status_code" or "virtualhost")))
        {
            file.Lose(statement, "was skipped, because an HTTP check tests only the status code; to test the content, use a script");
        }

        // Unlike other settings, status_code lines add up.
        var codes = url.Block!.Where(one => one.Name == "status_code").SelectMany(one => one.Words.Skip(1)).ToList();
        return
        [
            ("http", HoconWriter.Text(Last(url, "path")!.Value)),
            ("tls", checker.Name == "SSL_GET" ? HoconWriter.Text("true") : null),
            ("host", (Last(url, "virtualhost") ?? host) is { } name ? HoconWriter.Text(name.Value) : null),
            ("status", codes.Count > 0 ? KeepalivedFile.Texts(codes) : null),
        ];
    }

    private static void DropOthers(KeepalivedFile file, KeepalivedStatement checker)
    {
        foreach (var statement in (checker.Block ?? []).Where(one => !IsInherited(one.Name) && one.Name
            is not ("url" or "connect_ip" or "connect_port" or "misc_path" or "misc_timeout" or "user" or "enable_sni"
                or "fast_recovery" or "http_protocol" or "helo_name")))
        {
            Drop(file, statement);
        }
    }
}
