using Ha.Vrrp.Keepalived;

namespace Ha.Tests.Vrrp.Keepalived;

/// <summary>The import of virtual_server blocks.</summary>
public sealed class VirtualServerImportTests
{
    [Fact]
    public void Servers_weights_and_checks_are_imported_with_keepalived_s_defaults()
    {
        var result = Import("""
            global_defs { ; script_user nobody ; }
            virtual_server 192.0.2.100 443 { ; delay_loop 6 ; lb_algo wlc ; lb_kind DR ; protocol TCP
            persistence_timeout ; virtualhost www.test
            sorry_server 192.0.2.30 443
            real_server 192.0.2.21 8443 { ; weight 3
            SSL_GET { ; url { ; path /up ; status_code 200 300-399 ; } ; nb_get_retry 3 ; } ; }
            real_server 192.0.2.22 443 { ; MISC_CHECK { ; misc_path "/bin/check 'a b'" ; } ; } ; }
            virtual_server_group dns { ; 2001:db8::53 53 ; 2001:db8::54 53 ; }
            virtual_server group dns { ; protocol UDP ; lvs_sched sh ; real_server 2001:db8::21 { ; } ; }
            """);
        Assert.Empty(result.Problems);
        Assert.Equal(
            """
            balancers {
              tcp-192-0-2-100-443 {
                listen = "192.0.2.100:443/tcp"
                forward = direct
                persistence = 6m
                fallback = "192.0.2.30:443"
                servers {
                  192-0-2-21-443 {
                    address = "192.0.2.21:443"
                    weight = 3
                    check {
                      http = /up
                      tls = true
                      host = www.test
                      status = [200, 300-399]
                      port = 8443
                      interval = 6s
                      timeout = 5s
                      rise = 1
                      fall = 4
                      retry-interval = 3s
                    }
                  }
                  192-0-2-22-443 {
                    address = "192.0.2.22:443"
                    check {
                      command = [/bin/check, "a b"]
                      user = nobody
                      interval = 6s
                      timeout = 6s
                      rise = 1
                      fall = 1
                    }
                  }
                }
              }

            """ + Dns("53") + Dns("54") + "}\n",
            result.Text);
        Assert.Contains(result.Notes, note => note.Contains("lb_algo wlc was replaced by a weighted hash", StringComparison.Ordinal));
        Assert.Single(result.Notes, note => note.Contains("input chain", StringComparison.Ordinal));

        static string Dns(string host) => $$"""
              udp-2001-db8--{{host}}-53 {
                listen = "[2001:db8::{{host}}]:53/udp"
                forward = nat
                source-hash = true
                check { enabled = false }
                servers {
                  2001-db8--21-53 { address = "[2001:db8::21]:53" }
                }
              }

            """;
    }

    [Theory]
    [InlineData("192.0.2.100 80", "lb_kind TUN", "", "lb_kind TUN is not supported")]
    [InlineData("192.0.2.100 80", "protocol SCTP", "", "protocol SCTP is not supported")]
    [InlineData("fwmark 1", "", "", "fwmark is not supported")]
    [InlineData("192.0.2.100 0", "", "", "all ports is not supported")]
    [InlineData("group none", "", "", "virtual_server_group none is not defined or is empty")]
    [InlineData("192.0.2.100 80", "lb_algo fo", "", "lb_algo fo is not supported")]
    [InlineData("192.0.2.100 80", "quorum 2", "", "quorum is not supported")]
    [InlineData("192.0.2.100 80", "persistence_timeout 172800", "", "172800 was reduced to one day")]
    [InlineData("192.0.2.100 80", "ops", "", "ops is not supported")]
    [InlineData("192.0.2.100 80", "persistence_granularity 255.255.255.0", "", "persistence_granularity is not supported")]
    [InlineData("192.0.2.100 80", "sorry_server 127.0.0.1 80", "", "NAT to a loopback address")]
    [InlineData("192.0.2.100 80", "", "uthreshold 5", "uthreshold is not supported")]
    [InlineData("192.0.2.100 80", "", "notify_down /bin/true", "notify_down is not supported")]
    [InlineData("192.0.2.100 80", "", "SMTP_CHECK { ; }", "SMTP_CHECK is not supported")]
    [InlineData("192.0.2.100 80", "", "TCP_CHECK { ; } ; HTTP_GET { ; url { ; path / ; } ; }", "TCP_CHECK was skipped, because ha supports only one check per real_server")]
    [InlineData("192.0.2.100 80", "", "HTTP_GET { ; url { ; path / ; digest 00 ; } ; }", "digest was skipped")]
    [InlineData("192.0.2.100 80", "sorry_server 192.0.2.21 80", "", "it is also a real_server")]
    [InlineData("192.0.2.100 80", "", "MISC_CHECK { ; misc_path \"/a | /b\" ; }", "'misc_path' line uses shell syntax")]
    [InlineData("192.0.2.100 80", "", "MISC_CHECK { ; misc_path /a ; misc_dynamic ; }", "misc_dynamic is not supported")]
    [InlineData("192.0.2.100 80", "", "HTTP_GET { ; url { ; path \"/a b\" ; } ; }", "virtual_server 192.0.2.100 gives an invalid configuration")]
    public void What_cannot_be_done_is_a_problem_that_names_it(
        string service, string setting, string ofServer, string expected)
    {
        var result = Import($"virtual_server {service} {{ ; {setting} ; real_server 192.0.2.21 80 {{ ; {ofServer} ; }} ; }}");
        Assert.Single(result.Problems, problem => problem.Contains(expected, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("192.0.2.9-11", "192.0.2.21", "192.0.2.9 192.0.2.10 192.0.2.11")]
    [InlineData("2001:db8::f-11", "2001:db8::21", "[2001:db8::f] [2001:db8::10] [2001:db8::11]")]
    public void A_range_in_a_group_gives_one_balancer_for_each_address(string range, string server, string expected)
    {
        var result = ImportGroup($"{range} 80", server);
        Assert.Empty(result.Problems);
        Assert.Equal(expected.Split(' ').Select(address => $"listen = \"{address}:80/tcp\""), Listens(result));
    }

    [Theory]
    [InlineData("fwmark 1")]
    [InlineData("192.0.2.1-65 80")]
    [InlineData("192.0.2.9-8 80")]
    [InlineData("192.0.2.250-260 80")]
    [InlineData("192.0.2.8/29 80")]
    public void An_unusable_member_of_a_group_is_reported_at_its_line_and_the_others_are_imported(string member)
    {
        var result = ImportGroup($"192.0.2.100 80 ; {member}", "192.0.2.21");
        Assert.StartsWith(
            $"3: the member '{member}' of virtual_server_group web was skipped", Assert.Single(result.Problems), StringComparison.Ordinal);
        Assert.Single(Listens(result));
    }

    [Fact]
    public void A_server_at_the_address_of_a_later_member_is_skipped_and_reported()
    {
        var result = ImportGroup("192.0.2.100 80 ; 192.0.2.21 80", "192.0.2.21", "192.0.2.22");
        Assert.Contains(
            "real_server 192.0.2.21 was skipped, because it has the address of the virtual server 192.0.2.21:80 itself",
            Assert.Single(result.Problems), StringComparison.Ordinal);
        Assert.Equal(2, Listens(result).Count());
    }

    [Fact]
    public void A_virtual_server_without_a_protocol_balances_UDP_as_in_keepalived()
    {
        var result = Import("virtual_server 192.0.2.100 53 { ; real_server 192.0.2.21 53 { ; } ; }");
        Assert.Equal("listen = \"192.0.2.100:53/udp\"", Assert.Single(Listens(result)));
        Assert.Contains(result.Notes, note => note.Contains("sets no protocol", StringComparison.Ordinal));
    }

    [Fact]
    public void A_check_script_keeps_its_quoted_arguments()
    {
        var result = Import("""
            virtual_server 192.0.2.100 80 { ; real_server 192.0.2.21 80 { ; MISC_CHECK {
            misc_path "/bin/check x \"a b\" y" ; } ; } ; }
            """);
        Assert.Contains("command = [/bin/check, x, \"a b\", y]", result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_server_with_an_SMTP_check_keeps_a_TCP_check()
    {
        static KeepalivedResult With(string checker) => Import(
            $"virtual_server 192.0.2.100 25 {{ ; real_server 192.0.2.21 25 {{ ; {checker} ; connect_port 587 ; retry 2 ; }} ; }} ; }}");
        var result = With("SMTP_CHECK { ; helo_name lb.test");
        Assert.Single(result.Problems);
        Assert.Equal(With("TCP_CHECK {").Text, result.Text);
    }

    [Theory]
    [InlineData("HTTP_GET { ; connect_timeout 3 ; }", "enabled = false")]
    [InlineData("SSL_GET { ; url { ; status_code 200 ; } ; }", "enabled = false")]
    [InlineData("retry 0 ; TCP_CHECK { ; }", "fall = 2")]
    [InlineData("retry 0 ; TCP_CHECK { ; retry 0 ; }", "fall = 1")]
    public void What_keepalived_ignores_is_skipped_with_a_note(string ofServer, string expected)
    {
        var result = Import($"virtual_server 192.0.2.100 80 {{ ; real_server 192.0.2.21 80 {{ ; {ofServer} ; }} ; }}");
        Assert.Empty(result.Problems);
        Assert.Contains(expected, result.Text, StringComparison.Ordinal);
        Assert.Single(result.Notes, note => note.Contains("keepalived ignores it too", StringComparison.Ordinal));
    }

    [Fact]
    public void A_method_that_all_servers_set_applies_to_the_balancer()
    {
        var result = Import("virtual_server 192.0.2.100 80 { ; real_server 192.0.2.21 { ; lvs_method DR ; } ; real_server 192.0.2.22 { ; lb_kind DR ; } ; }");
        Assert.Empty(result.Problems);
        Assert.Contains("forward = direct", result.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void Plain_round_robin_ignores_weights_other_than_0()
    {
        var text = Import("virtual_server 192.0.2.100 80 { ; lb_algo rr ; real_server 192.0.2.21 { ; weight 5 ; } ; real_server 192.0.2.22 { ; weight 0 ; } ; }").Text;
        Assert.Contains("weight = 0", text, StringComparison.Ordinal);
        Assert.DoesNotContain("weight = 5", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("2001:DB8:0::100 80", "DR", false)]
    [InlineData("group web", "DR", false)]
    [InlineData("2001:db8::100 80", "NAT", true)]
    [InlineData("2001:db8::101 80", "DR", true)]
    public void An_address_that_the_servers_have_too_is_not_a_source_address(
        string service, string method, bool isPreferred)
    {
        var result = Import($$"""
            vrrp_instance a { ; interface eth0 ; virtual_router_id 1
            virtual_ipaddress { ; fe80::1 ; 2001:db8::100/64 ; } ; }
            virtual_server_group web { ; 2001:db8::ff-100 80 ; }
            virtual_server {{service}} { ; lb_kind {{method}} ; real_server 2001:db8::21 { ; } ; }
            """);
        Assert.Empty(result.Problems);
        Assert.Equal(isPreferred, result.Text.Contains("preferred_lft forever", StringComparison.Ordinal));
    }

    [Fact]
    public void Status_codes_on_several_lines_add_up() => Assert.Contains(
        "status = [200, 302]",
        Import("virtual_server 192.0.2.100 80 { ; real_server 192.0.2.21 { ; HTTP_GET { ; url { ; path / ; status_code 200 ; status_code 302 ; } ; } ; } ; }").Text,
        StringComparison.Ordinal);

    [Fact]
    public void FTP_through_NAT_is_a_problem() => Assert.Contains(
        "ip_vs_ftp", Assert.Single(Import("virtual_server 192.0.2.100 21 { ; protocol TCP ; real_server 192.0.2.21 { ; } ; }").Problems),
        StringComparison.Ordinal);

    private static IEnumerable<string> Listens(KeepalivedResult result) => result.Text.Split('\n')
        .Select(line => line.Trim()).Where(line => line.StartsWith("listen", StringComparison.Ordinal));

    private static KeepalivedResult ImportGroup(string members, params string[] servers) => Import(
        $"virtual_server_group web {{ ; {members} ; }} ; virtual_server group web {{ ; protocol TCP ; "
        + string.Concat(servers.Select(server => $"real_server {server} 80 {{ ; }} ; ")) + "}");

    // A semicolon stands for a line break.
    private static KeepalivedResult Import(string text) => KeepalivedImport.Of(text.Replace(';', '\n'), "lb1");
}
