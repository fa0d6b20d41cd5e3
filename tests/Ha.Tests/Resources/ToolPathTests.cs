using Ha.Resources.Agents.Metadata;

namespace Ha.Tests.Resources;

/// <summary>Helper commands that an agent names by their whole path.</summary>
public sealed class ToolPathTests
{
    [Theory]
    [InlineData("ATTRDUP=/usr/sbin/attrd_updater\n$ATTRDUP -n x", "/usr/sbin/attrd_updater")]
    [InlineData("# see /usr/sbin/crm_mon\nattrd_updater -n x", "")]
    [InlineData("${HA_SBIN_DIR}/crm_master -l reboot\n/opt/usr/sbin/crm_master", "")]
    public void Are_told_where_they_are_missing(string text, string expected)
    {
        Assert.Equal(expected.Length > 0 ? 1 : 0, ToolPaths.MissingIn(text, _ => false).Count);
        Assert.All(ToolPaths.MissingIn(text, _ => false), said => Assert.Contains($"calls {expected}, which does not exist on this host", said, StringComparison.Ordinal));
        Assert.Empty(ToolPaths.MissingIn(text, _ => true));
    }
}
