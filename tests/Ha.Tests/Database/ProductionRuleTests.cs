using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.Databases.Settings;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Postgres;
using Ha.Postgres.Replication;
using Ha.Postgres.Settings;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Database;

/// <summary>The rules for slots, shared settings, new connections and sites.</summary>
public sealed class ProductionRuleTests
{
    [Theory]
    [InlineData("a:Physical:0/2", "", "create", false)]
    [InlineData("a:Physical:0/2", "a:Physical:0/1", "replication", true)]
    [InlineData("a:Physical:0/2", "a:Physical:0/3", "", false)]
    [InlineData("-", "a:Physical:0/1 local:Physical:0/1", "drop", true)]
    [InlineData("a:Failover:0/0", "a:Failover:0/1", "drop", false)]
    [InlineData("-", "a:Logical:0/1", "", true)]
    [InlineData("x');--:Physical:0/2", "", "", true)]
    public void A_standby_follows_the_slots_of_the_primary(string published, string local, string calls, bool isReady)
    {
        var (primary, own) = (Slot.ParseAll(published), Slot.ParseAll(local));
        Assert.Equal(calls, string.Join(' ', SlotRules.Changes(primary, own, ["a"]).Select(sql => sql.Split('_')[1])));
        Assert.Equal(isReady, SlotRules.WhyUnready(primary, own).Length == 0);
    }

    [Theory, InlineData(false, 600, 5, false), InlineData(false, 1, 3, true), InlineData(true, 31, 5, true)]
    public void An_absent_node_keeps_its_slot_until_that_harms_the_primary(
        bool holdsRows, int minutes, long freeGibibytes, bool isDropped)
    {
        var slot = new Slot("ha_n2", SlotKind.Physical, 1) { HoldsRows = holdsRows };
        var reason = SlotRules.WhyExpired(slot, TimeSpan.FromMinutes(minutes), 4UL << 30, freeGibibytes << 30);
        Assert.Equal(isDropped, reason.Length > 0);
    }

    [Theory]
    [InlineData("# note\r\n  A = 1MB # why\r\n", "1MB"), InlineData("a='it''s # x' # y", "it's # x")]
    [InlineData("a = 'open", null), InlineData("a = b c", null), InlineData("port = 1", null), InlineData("a", null)]
    public void Settings_are_read_as_PostgreSQL_reads_them(string text, string? value)
    {
        var (values, error) = SharedConfiguration.Parse(text);
        Assert.Equal((value, value is null), (values.GetValueOrDefault("a"), error.Length > 0));
    }

    [Theory, InlineData("port = 5433"), InlineData("archive_command = push s3://wal")]
    public void An_invalid_setting_is_refused_in_the_file_and_stops_no_server(string line)
    {
        var file = ClusterFileReader.ReadText(
            $$"""resources.db { agent = "ha:postgresql", params { pgdata = /data, settings = "{{line}}" } }""",
            agents: new AgentCatalog([PostgresAgent.Registration]).Validation);
        Assert.Contains(file.Diagnostics, one => one.Code == "HA2124");
        Assert.NotNull(
            PostgresSettings.Read(ValueMap<string>.Of([new("pgdata", "/data"), new("settings", line)])).Settings);
    }

    [Fact]
    public void Removed_lines_leave_the_files_as_they_were()
    {
        static string Set(string file, string text) => ServerConfiguration.WithSettings(
            file, SharedConfiguration.Changes(file, SharedConfiguration.Parse(text).Values));

        Assert.Equal("own = '1'\n", Set(Set("own = '1'\n", "a = 2"), ""));
        Assert.Equal("own\n", SharedConfiguration.WithRules(SharedConfiguration.WithRules("own", "rule"), ""));
    }

    [Theory, InlineData("", "in a, b,"), InlineData("b*", "in a,"), InlineData("a,b", "^$")]
    public void Only_settings_that_are_not_local_must_agree(string local, string pattern) => Assert.Matches(
        pattern,
        SettingDigests.Difference(SettingDigests.Of([("a", "1")]), SettingDigests.Of([("a", "2"), ("b", "1")]), local));

    [Theory]
    [InlineData(ConnectionOutcome.Full, 3600, 1, false), InlineData(ConnectionOutcome.NoSocket, 3600, 1, false)]
    [InlineData(ConnectionOutcome.NoAnswer, 3, 0, false), InlineData(ConnectionOutcome.NoAnswer, 31, 0, true)]
    public void Only_a_lasting_silence_is_a_failure(ConnectionOutcome outcome, int seconds, int warnings, bool fails)
    {
        var view = ConnectionRules.Apply(new(), new(ServerPhase.Up), new(outcome, "x"), TimeSpan.FromSeconds(seconds));
        Assert.Equal((warnings, fails), (view.Drifts.Count, view.Failure.Length > 0));
    }

    [Fact]
    public void A_site_is_never_promoted_beside_a_known_primary()
    {
        Assert.NotNull(SiteRules.WhyNotPromoted(UpstreamState.Primary, "db", isForced: true));
        Assert.Equal(
            [UpstreamState.Standby],
            Enum.GetValues<UpstreamState>().Where(state => SiteRules.WhyNotPromoted(state, "db", false) is null));
    }
}
