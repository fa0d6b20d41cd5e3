using Ha.Cli.Commands.Takeover;

namespace Ha.Tests.Takeover;

/// <summary>What makes a handover return to Pacemaker after Pacemaker has stopped.</summary>
public sealed class SnapshotChangeTests
{
    private const string Snapshot = """
        <cib admin_epoch="0" epoch="7" num_updates="3" validate-with="pacemaker-3.9"><configuration>
          <crm_config><cluster_property_set id="cib-bootstrap-options">
            <nvpair id="o1" name="have-watchdog" value="true"/><nvpair id="o2" name="dc-version" value="2.1.5"/>
            <nvpair id="o3" name="stonith-timeout" value="400s"/>
          </cluster_property_set></crm_config>
          <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
          <resources><primitive id="app" class="systemd" type="nginx"/></resources>
          <constraints><rsc_location id="first" rsc="app" node="n1" score="10"/></constraints>
          <rsc_defaults><meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="100"/></meta_attributes></rsc_defaults>
        </configuration><status/></cib>
        """;

    [Theory]
    [InlineData("value=\"true\"", "value=\"false\"", "")]
    [InlineData("2.1.5", "2.1.7", "")]
    [InlineData("<nvpair id=\"o3\"", "<nvpair id=\"o4\" name=\"last-lrm-refresh\" value=\"1\"/><nvpair id=\"o3\"", "")]
    [InlineData("400s", "500s", "cluster options")]
    [InlineData("<node id=\"2\" uname=\"n2\"/>", "", "nodes")]
    [InlineData("nginx", "apache2", "resources")]
    [InlineData("node=\"n1\"", "node=\"n2\"", "constraints")]
    [InlineData("value=\"100\"", "value=\"0\"", "defaults, alerts, tags or fencing levels")]
    public void Each_change_counts_except_what_Pacemaker_records_itself(string before, string after, string sections)
    {
        Assert.Contains(before, Snapshot, StringComparison.Ordinal);
        var stored = Snapshot.Replace(before, after, StringComparison.Ordinal)
            .Replace("epoch=\"7\"", "epoch=\"8\"", StringComparison.Ordinal);
        Assert.Equal(sections, string.Join(", ", SnapshotChanges.Between(Snapshot, stored)));
    }
}
