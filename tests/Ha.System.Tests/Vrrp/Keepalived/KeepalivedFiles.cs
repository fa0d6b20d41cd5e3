using System.Globalization;
using System.Text;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>Files for keepalived as people write them: most are right, some have one of the usual mistakes. The same
/// number gives the same file.</summary>
internal sealed class KeepalivedFiles(int number)
{
    private readonly Random _random = new(number);
    private readonly StringBuilder _text = new();

    // Like the present line's block.
    private int _depth;

    /// <summary>The file.</summary>
    public static string Of(int number) => new KeepalivedFiles(number).Whole();

    private string Whole()
    {
        Line(Pick("# of two hosts", "! of two hosts", ""));
        var isGlobalLast = Chance(10);
        if (!isGlobalLast)
        {
            Globals();
        }

        var count = 1 + _random.Next(3);
        var scripts = _random.Next(3);
        for (var index = 0; index < scripts; index++)
        {
            Script(index);
        }

        if (Chance(15))
        {
            Block("vrrp_track_process proc", () =>
            {
                Line("process nginx");
                Maybe(50, () => Line($"weight {Pick("10", "-10", "0")}"));
            });
        }

        var ids = Enumerable.Range(1, 250).OrderBy(_ => _random.Next()).Take(count).ToList();
        for (var index = 0; index < count; index++)
        {
            Instance(index, ids[index], scripts);
        }

        if (count > 1 && Chance(40))
        {
            Block("vrrp_sync_group G", () => Block("group", () =>
            {
                for (var index = 0; index < count; index++)
                {
                    Line($"VI_{index}");
                }
            }));
        }

        if (isGlobalLast)
        {
            Globals();
        }

        return Chance(5) ? _text.ToString().ReplaceLineEndings("\r\n") : _text.ToString();
    }

    private void Globals() => Maybe(95, () => Block("global_defs", () =>
    {
        Maybe(60, () => Line("router_id LVS_MAIN"));
        Line("script_user root");
        Maybe(98, () => Line("enable_script_security"));
        Maybe(30, () => Line($"vrrp_version {Pick("2", "3", "3")}"));
        Maybe(10, () => Line("vrrp_garp_master_refresh 60"));
        Maybe(10, () => Line("vrrp_garp_master_repeat 2"));
    }));

    private void Script(int index) => Block($"vrrp_script chk_{index}", () =>
    {
        Line($"script {Pick("\"/usr/bin/true\"", "/usr/bin/true", "\"/usr/bin/test -e /etc/passwd\"", "'/bin/sh -c \"exit 0\"'")}");
        Maybe(80, () => Line($"interval {(Chance(95) ? Pick("1", "2", "5") : "0.5")}"));
        Maybe(50, () => Line($"weight {Pick("2", "-20", "50", "-253", "0", "-2  # when it is bad", "20 reverse")}"));
        Maybe(40, () => Line($"fall {Pick("1", "2", "3")}"));
        Maybe(40, () => Line($"rise {Pick("1", "2")}"));
        Maybe(30, () => Line($"timeout {Pick("1", "3")}"));
    });

    private void Instance(int index, int id, int scripts) => Block($"vrrp_instance VI_{index}", () =>
    {
        var isSix = Chance(12);
        Maybe(90, () => Line($"state {Pick("MASTER", "BACKUP", "BACKUP")}"));
        Line($"interface {(Chance(90) ? "eth0" : "eth1")}");
        Line($"virtual_router_id {(Chance(97) ? id.ToString(CultureInfo.InvariantCulture) : Pick("0", "256", "x"))}");
        Maybe(90, () => Line($"priority {(Chance(96) ? (1 + _random.Next(254)).ToString(CultureInfo.InvariantCulture) : Pick("255", "0", "256", "high"))}"));
        Maybe(80, () => Line($"advert_int {(Chance(80) ? Pick("1", "1", "2", "5", "40") : Pick("1.5", "0.2", "0.05", "41", "255", "300"))}"));
        Maybe(12, () => Line($"version {(isSix ? "3" : Pick("2", "3"))}"));
        Maybe(12, () => Line("nopreempt"));
        Maybe(12, () => Line($"preempt_delay {Pick("5", "60", "2.5", "300", "1000", "1001")}"));
        Maybe(8, () => Line("use_vmac"));
        Maybe(8, () => Line("accept"));
        Maybe(8, () => Line("no_accept"));
        Maybe(8, () => Line($"garp_master_delay {Pick("1", "10")}"));
        Maybe(6, () => Line($"down_timer_adverts {Pick("2", "5", "10", "1")}"));
        Maybe(15, () =>
        {
            Maybe(70, () => Line($"unicast_src_ip {(isSix ? "fe80::1" : "192.0.2.5")}"));
            Block("unicast_peer", () =>
            {
                Line(isSix ? "fe80::2" : "192.0.2.6");
                Maybe(40, () => Line(isSix ? "fe80::3" : "192.0.2.7"));
            });
        });
        Maybe(45, () => Block("authentication", () =>
        {
            Line($"auth_type {Pick("PASS", "PASS", "PASS", "AH")}");
            Line($"auth_pass {Pick("1111", "secret", "12345678", "longerthaneight", "\"a b\"", "S3cr3t#x", "it's", "'ab'", "a\\b")}");
        }));
        Addresses("virtual_ipaddress", isSix, 1 + _random.Next(3), 10 + (index * 20));
        Maybe(10, () => Addresses("virtual_ipaddress_excluded", Chance(50), 1, 100 + index));
        if (scripts > 0)
        {
            Maybe(70, () => Block("track_script", () =>
            {
                Line($"chk_0{(Chance(20) ? " weight -5" : "")}");
                Maybe(20, () => Line(scripts > 1 ? "chk_1" : "chk_none"));
            }));
        }

        Maybe(12, () => Routes(index));
        Maybe(15, () => Block("track_interface", () => Line($"eth1{(Chance(50) ? " weight -10" : "")}")));
    });

    private void Addresses(string name, bool isSix, int count, int from) => Block(name, () =>
    {
        for (var index = 0; index < count; index++)
        {
            var address = isSix
                ? (index == 0 ? $"fe80::{from}" : $"2001:db8::{from + index}")
                : string.Create(CultureInfo.InvariantCulture, $"192.0.2.{from + index}");
            Line(address
                + Pick("", "", isSix ? "/64" : "/24", isSix ? "/128" : "/32")
                + (isSix ? Pick("", "", " dev eth0")
                    : Pick("", "", " dev eth0", " brd 192.0.2.255 dev eth0", " dev eth0 label eth0:1", " dev eth1 scope global")));
        }
    });

    private void Routes(int index)
    {
        Block("virtual_routes", () =>
        {
            Line($"10.{50 + index}.0.0/16 " + Pick(
                "via 192.0.2.254", "via 192.0.2.254 dev eth0", "dev eth1", "gw 192.0.2.253 table 100", "via 192.0.2.1 or 192.0.2.2"));
            Maybe(40, () => Line($"src 192.0.2.{10 + (index * 20)} to 172.16.{index}.0/24 via 192.0.2.254 "
                + Pick("", "no_track", "metric 7 mtu 1400", "tos 16")));
            Maybe(30, () => Line(Pick(
                "blackhole 10.9.9.0/24", "default via 192.0.2.254 table 7", "2001:db8:7::/48 via fe80::7 dev eth0",
                "0.0.0.0/0 via 192.0.2.254 dev eth0 metric 500")));
        });
        Maybe(50, () => Block("virtual_rules", () =>
        {
            Line($"from 10.{50 + index}.0.0/16 table {Pick("100", "7", "main")}");
            Maybe(40, () => Line(Pick(
                "to 172.16.0.0/12 table 7 priority 300", "from 192.0.2.0/24 fwmark 24/12 tos 16 iif eth1 table 9",
                "iif eth1 blackhole", "from 2001:db8::/32 table 9")));
        }));
    }

    private void Block(string head, Action content)
    {
        if (Chance(6))
        {
            Line(head);
            Line("{");
        }
        else
        {
            Line(head + Pick(" {", " {", " {", "{"));
        }

        _depth++;
        content();
        _depth--;
        Line("}");
    }

    private void Line(string text)
    {
        _text.Append(Chance(70) ? new string(' ', _depth * 4) : new string('\t', _depth)).Append(text);
        _text.Append(Chance(3) && text.Length > 0 ? "   # as agreed\n" : "\n");
    }

    private void Maybe(int percent, Action action)
    {
        if (Chance(percent))
        {
            action();
        }
    }

    private bool Chance(int percent) => _random.Next(100) < percent;

    private string Pick(params ReadOnlySpan<string> words) => words[_random.Next(words.Length)];
}
