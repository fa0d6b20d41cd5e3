using System.Text;
using Ha.Resources.Agents.Vip;
using Ha.Vrrp.Config;
using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>keepalived.conf as a file of ours: what is carried, and what is said of the rest.</summary>
public sealed class KeepalivedImportTests
{
    private const string Tutorial = """
        ! a file like those of tutorials
        $VIP=192.0.2.100
        global_defs {
          router_id LB1
          vrrp_version 3
          notification_email { ops@example.org }
          notification_email_from lb@example.org
          smtp_server 127.0.0.1
          vrrp_strict
        }
        vrrp_script chk_haproxy {
          script "killall -0 haproxy"
          interval 2
          weight -30
        }
        vrrp_script chk_web {
          script "/usr/bin/curl -fs http://localhost/ | grep ok"
          fall 3
        }
        vrrp_sync_group G1 {
          group {
            VI_1
            VI_2
          }
        }
        vrrp_instance VI_1
        {
          state MASTER
          interface eth0
          virtual_router_id 51
          priority 150
          advert_int 0.5
          use_vmac
          vrrp_unicast_bind 192.0.2.1
          vrrp_unicast_peer 192.0.2.2
          vrrp_unicast_peer 192.0.2.3
          garp_master_delay 10
          virtual_ipaddress {
            ${VIP}/24 brd 192.0.2.255 dev eth0 label eth0:1
          }
          track_script { chk_haproxy
            chk_web }
          track_interface {
            eth1 weight 20
            eth0
          }
          notify_master "/etc/up.sh master"
        }
        vrrp_instance VI_2 {
          version 2
          interface eth1
          virtual_router_id 52
          priority 90
          nopreempt
          authentication { auth_type PASS
           auth_pass testpassword }
          virtual_ipaddress { 10.9.0.1/24 }
          virtual_routes { default via 10.9.0.254 tos 16
            10.3.0.1/16 via 10.9.0.254 no_track }
          virtual_rules { from 10.9.0.1 table main }
        }
        virtual_server 1.2.3.4 80 { delay_loop 6 }
        """;

    private const string Carried = """
        vrrp {
          checks {
            chk_web {
              command = [/bin/sh, -c, "/usr/bin/curl -fs http://localhost/ | grep ok"]
              fall = 3
            }
          }
          routers {
            VI_1 {
              version = 3
              interface = eth0
              vrid = 51
              advertise-interval = 500ms
              virtual-mac = true
              virtual-mac-prefix = true
              transport = unicast
              peers = [192.0.2.2, 192.0.2.3]
              addresses = ["192.0.2.100/24 dev eth0 label eth0:1 brd 192.0.2.255"]
              track {
                checks = [chk_web]
                interfaces = [eth1, eth0]
              }
              garp { repeat-after = 10s }
              notify-active = [/etc/up.sh, master]
              notify-timeout = 0
              members {
                lb1 { priority = 150, address = 192.0.2.1 }
              }
            }
            VI_2 {
              version = 2
              interface = eth1
              vrid = 52
              preempt = false
              password = testpass
              addresses = [10.9.0.1/24]
              routes = ["default via 10.9.0.254 tos 0x10"]
              rules = ["from 10.9.0.1 table main"]
              members {
                lb1 { priority = 90 }
              }
            }
          }
          sync-groups {
            G1 {
              routers = [VI_1, VI_2]
            }
          }
        }

        """;

    [Fact]
    public void Instances_groups_scripts_and_the_old_spellings_are_carried()
    {
        var result = KeepalivedImport.Of(Tutorial, "lb1");
        Assert.Equal(Carried, result.Text);
        Assert.Equal(
            ["9: vrrp_strict", "17: the", "58: virtual_routes", "62: virtual_server"],
            result.Problems.Select(problem => string.Join(' ', problem.Split(' ')[..2])));
        var (section, diagnostics) = VrrpReader.ReadFile("f", Encoding.UTF8.GetBytes(result.Text));
        Assert.True(section is not null, string.Join('\n', diagnostics));
        var (plan, mistakes) = VrrpConfigResolver.Of(section, "lb1", name => name == "eth0" ? [Of("192.0.2.1")] : [Of("10.9.0.2")]);
        Assert.True(plan is not null, string.Join('\n', mistakes));
        Assert.Equal(["VI_1", "VI_2"], plan.Routers.Select(router => router.Settings.Id));
    }

    // Everything that is not carried is said, with its line.
    [Theory]
    [InlineData("12: the command of this 'script' line is no longer run; it was converted to a built-in check that passes while a process named haproxy")]
    [InlineData("34: vrrp_unicast_bind is an obsolete keyword from a patched keepalived, and was imported as unicast_src_ip")]
    [InlineData("36: vrrp_unicast_peer is an obsolete keyword from a patched keepalived, and was imported as unicast_peer")]
    [InlineData("41: track_script chk_haproxy was skipped, because weighted checks do not apply to a router in a sync group")]
    [InlineData("44: the weight of track_interface eth1 was skipped, because vrrp_instance VI_1 is in a sync group")]
    [InlineData("56: auth_pass was truncated to 8 characters, as keepalived does")]
    [InlineData("59: the option 'no_track' was skipped, so ha restores the route '10.3.0.1/16 via 10.9.0.254 no_track' if another program deletes it")]
    public void What_is_not_carried_is_said(string expected) => Assert.Contains(
        KeepalivedImport.Of(Tutorial, "lb1").Notes, note => note.StartsWith(expected, StringComparison.Ordinal));

    [Theory]
    [InlineData("", "1: the file contains no vrrp_instance")]
    [InlineData("vrrp_instance A { virtual_router_id 0 }", "1: virtual_router_id is '0'; use a number from 1 to 255")]
    [InlineData("vrrp_instance A { priority x }", "1: priority is 'x'; use a number from 1 to 255")]
    [InlineData("vrrp_instance A { advert_int soon }", "1: advert_int is 'soon'; use a number of seconds, without a unit")]
    [InlineData("vrrp_instance A {\n interface e\n}", "1: vrrp_instance A has no virtual_router_id")]
    [InlineData("vrrp_instance A {", "1: the block vrrp_instance A has no closing }")]
    [InlineData("include other.conf", "1: the import stopped, because the included file other.conf was not read; this import cannot read other files, so replace the include line with the file's content")]
    public void What_must_be_mended_is_said(string text, string expected) =>
        Assert.Contains(expected, KeepalivedImport.Of(text, "n").Problems);

    [Theory]
    [InlineData("}", "1: unexpected closing }")]
    public void A_file_of_another_form_is_no_crash(string text, string expected) => Assert.Contains(
        KeepalivedImport.Of(text, "n").Notes, note => note.StartsWith(expected, StringComparison.Ordinal));

    [Fact]
    public void Broken_files_are_read_without_an_exception()
    {
        var random = new Random(3);
        for (var count = 0; count < 20_000; count++)
        {
            var text = new StringBuilder(Tutorial);
            for (var change = random.Next(6); change >= 0; change--)
            {
                text[random.Next(text.Length)] = "{}\n\"'#!@$ x0"[random.Next(12)];
            }

            _ = KeepalivedImport.Of(text.ToString(0, random.Next(text.Length)), "n");
        }
    }

    private static InterfaceAddress Of(string address)
    {
        Assert.True(VrrpAddress.TryParse(address, out var parsed));
        return new InterfaceAddress(parsed, 24);
    }

    [Fact]
    public void The_accounts_of_scripts_are_carried()
    {
        var result = KeepalivedImport.Of(
            """
            global_defs {
              script_user nobody
              enable_script_security
            }
            vrrp_script own {
              script "/opt/app/other.sh"
              user app web
            }
            vrrp_script chk { script "/opt/app/check.sh" }
            vrrp_instance V { interface eth0
              virtual_router_id 5
              virtual_ipaddress { 10.0.0.5/24 }
              track_script { chk
              own }
            }
            """, "a");
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text));
        Assert.Empty(diagnostics);
        Assert.Equal(["own app:web", "chk nobody"], section!.Checks.Select(check => $"{check.Id} {check.User}"));
        Assert.Equal("nobody", section.Routers[0].NotifyUser);
        Assert.Contains(result.Notes, note => note.StartsWith("3: enable_script_security is always in effect", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(10, 2, true)]
    [InlineData(30, 4, false)]
    [InlineData(30, 60, false)]
    public void Variables_in_variables_stay_short_or_are_an_error(int count, int times, bool isFine)
    {
        var text = new StringBuilder("$V0=eth0\n");
        for (var index = 1; index < count; index++)
        {
            text.Append($"$V{index}={string.Concat(Enumerable.Repeat($"${{V{index - 1}}}", times))}\n");
        }

        text.Append($"vrrp_instance V {{\n debug $V{count - 1}\n interface eth0\n virtual_router_id 5\n virtual_ipaddress {{ 10.0.0.5/24 }}\n}}\n");
        var result = KeepalivedImport.Of(text.ToString(), "a");
        Assert.Equal(isFine, result.Text.Length > 0);
        Assert.Equal(isFine ? [] : [$"{count + 2}: with its $variables expanded, the file exceeds the limit of 4194304 characters; look for variables that refer to each other"], result.Problems);
    }

    [Fact]
    public void A_variable_that_names_itself_is_a_text() =>
        Assert.Contains("$A", KeepalivedImport.Of(
            "$A=$A\nvrrp_instance V {\n interface $A\n virtual_router_id 5\n virtual_ipaddress { 10.0.0.5/24 }\n}\n", "a").Text,
            StringComparison.Ordinal);

    // Each line is what keepalived -d shows of the same text.
    [Theory]
    [InlineData("$A=10.0.0\n", "${A}.1/24", "10.0.0.1/24")]
    [InlineData("$A=10.0.0.7\n", "$A", "10.0.0.7")]
    [InlineData("$M= \\\n 10.0.0.21 \\\n 10.0.0.22\n", "$M", "10.0.0.21 10.0.0.22")]
    [InlineData("$I=@^other\n", "$I 10.0.0.52", "10.0.0.52")]
    [InlineData("", "~SEQ(X, 40, 42) 10.0.0.${X}", "10.0.0.40 10.0.0.41 10.0.0.42")]
    [InlineData("", "~SEQ(X, 4, -2, 0) 10.0.0.1${X}", "10.0.0.14 10.0.0.12 10.0.0.10")]
    [InlineData("", "~LST({P,Q}, {10,1},{20,4}) 10.0.${P}.${Q}", "10.0.10.1 10.0.20.4")]
    [InlineData("", "@lb1 10.0.0.50\n@lb2 10.0.0.51\n@^lb1 10.0.0.52\n@^lb2 10.0.0.53", "10.0.0.50 10.0.0.53")]
    [InlineData("", "10.0.0.60# a\n10.0.0.61! b", "10.0.0.60 10.0.0.61")]
    [InlineData("", "\"10.0.0.30\"", "10.0.0.30")]
    public void Lines_become_what_keepalived_makes_of_them(string before, string lines, string addresses)
    {
        var result = KeepalivedImport.Of(
            $"{before}vrrp_instance V {{\n interface eth0\n virtual_router_id 5\n virtual_ipaddress {{\n{lines}\n}}\n}}\n", "lb1.example");
        Assert.Equal(addresses, string.Join(' ', RouterOf(result).Addresses.Select(address => address.Text)));
    }

    [Theory]
    [InlineData("script \"/bin/echo 'it is' \\\"c d\\\" e\"", "/bin/echo|it is|c d|e")]
    [InlineData("script '/bin/echo \"it is\" xy'", "/bin/echo|it is|xy")]
    [InlineData("script \"/bin/sh -c 'test 1 = 1 && exit 0'\"", "/bin/sh|-c|test 1 = 1 && exit 0")]
    [InlineData("script /bin/true x", "/bin/true")]
    [InlineData("script \"check.sh a#b!\"", "/usr/bin/env|check.sh|a#b!")]
    public void A_script_s_words_stay_together_as_its_quotes_say(string script, string words) => Assert.Equal(
        words, string.Join('|', Read($"vrrp_script c {{\n{script}\n}}\n" + Instance("track_script {\nc\n}")).Checks[0].Command));

    [Theory]
    [InlineData("weight 0 reverse", "c", 0, true)]
    [InlineData("weight -20 reverse", "c", -20, true)]
    [InlineData("weight -20", "c weight 10", 10, false)]
    [InlineData("", "c weight 5 reverse", 5, true)]
    [InlineData("weight 7 reverse", "c weight 7 noreverse", 7, false)]
    public void Each_router_has_its_own_weight_for_a_check(string ofCheck, string ofRouter, int weight, bool isReversed)
    {
        var section = Read($"vrrp_script c {{\nscript /bin/true\n{ofCheck}\n}}\n" + Instance($"track_script {{\n{ofRouter}\n}}"));
        var check = section.Checks.Single(check => check.Id == section.Routers[0].TrackedChecks[0]);
        Assert.Equal((weight, isReversed), (check.Weight, check.IsReversed));
    }

    [Fact]
    public void Globals_that_come_later_in_the_file_count_as_well()
    {
        var section = Read("track_file f {\nfile /run/f\n}\n" + Instance("priority 255\nauthentication {\nauth_type PASS\nauth_pass S3cr3t!\n}\ntrack_file {\nf\n}\n"
            + "notify /x/all.sh\nnotify_master \"/x/up.sh 'a b'\"") + "global_defs {\nvrrp_version 2\n}\n");
        var router = section.Routers[0];
        Assert.Equal((2, "S3cr3t", 254, 0), (router.Version, router.Password, router.Members[0].Priority, section.Checks.Count));
        Assert.Equal((true, "/x/all.sh", "/x/up.sh|a b"), (
            router.IsNotifiedAsKeepalived, string.Join('|', router.Notify), string.Join('|', router.NotifyOf["active"])));
    }

    private static string Instance(string lines) =>
        $"vrrp_instance V {{\ninterface eth0\nvirtual_router_id 5\nvirtual_ipaddress {{\n10.0.0.5/24\n}}\n{lines}\n}}\n";

    private static VrrpSection Read(string text)
    {
        var result = KeepalivedImport.Of(text, "lb1");
        var (section, diagnostics) = VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text));
        Assert.Empty(result.Problems);
        Assert.Empty(diagnostics);
        return section!;
    }

    private static VrrpRouter RouterOf(KeepalivedResult result) =>
        VrrpReader.ReadFile("vrrp.conf", Encoding.UTF8.GetBytes(result.Text)).Section!.Routers[0];
}
