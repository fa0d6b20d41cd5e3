using Ha.Daemon.HostChecks;
using Ha.Tests.Resources;

namespace Ha.Tests.Node;

/// <summary>What <c>ha check</c> says about SELinux.</summary>
public sealed class SelinuxInspectionTests
{
    private const string Auditd = "type=AVC msg=audit(1800000000.123:45): ";
    private const string Journal = "1800000000.123456 n1 audit[812]: AVC ";
    private const string Kernel = "1800000000.123456 n1 kernel: audit: type=1400 audit(1800000000.123:45): ";

    private static readonly DateTimeOffset s_now = DateTimeOffset.FromUnixTimeSeconds(1_800_000_600);

    [Theory]
    [InlineData(Auditd), InlineData(Journal), InlineData(Kernel)]
    public void Equal_denials_are_one_warning(string start) => Assert.Equal(
        ["SELinux denied 'read write' on the file my data (var_lib_t) to server (postgresql_t) 10 min ago, and 1 more like it"],
        Messages(Line(start, "postgresql_t") + Line(start, "postgresql_t"), s_now));

    [Theory]
    [InlineData("cluster_t", 0, 1), InlineData("httpd_t", 0, 1), InlineData("sshd_t", 0, 0), InlineData("cluster_t", 2, 0)]
    public void Only_recent_denials_of_the_cluster_and_its_units_count(string domain, int daysLater, int count) =>
        Assert.Equal(count, Messages(Line(Auditd, domain), s_now.AddDays(daysLater)).Count);

    [Fact]
    public void A_permissive_host_and_a_cut_line_are_understood() => Assert.StartsWith(
        "SELinux would have denied",
        Assert.Single(Messages("ied  { read } avc: for\n" + Line(Auditd, "redis_t", permissive: 1), s_now)), StringComparison.Ordinal);

    [Fact]
    public void The_mode_and_a_missing_module_are_reported()
    {
        var host = new FakeHost { Files = { ["/usr/share/ha/selinux/module"] = "#!/bin/sh" } };
        Assert.Null(SelinuxInspection.Mode(host));
        host.Files["/sys/fs/selinux/enforce"] = "1";
        Assert.Contains("enforcing", SelinuxInspection.Mode(host), StringComparison.Ordinal);
        Assert.Equal("HA3106", Assert.Single(SelinuxInspection.OfModule(host)).Code);
        host.Files["/usr/libexec/ha/loaded.cil"] = "; module";
        Assert.Empty(SelinuxInspection.OfModule(host));
    }

    private static List<string> Messages(string log, DateTimeOffset now) =>
        [.. SelinuxInspection.OfDenials(log, ["httpd.service"], now).Select(one => one.Message)];

    private static string Line(string start, string domain, int permissive = 0) =>
        $"{start}avc:  denied  {{ read write }} for  pid=812 comm=\"server\" name=\"my data\" dev=\"vda\" ino=7 "
        + $"scontext=system_u:system_r:{domain}:s0 tcontext=system_u:object_r:var_lib_t:s0 tclass=file permissive={permissive}\n";
}
