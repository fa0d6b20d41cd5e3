using Ha.Actors.Membership;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Tests.Node;

/// <summary>What identifies a host, and which host may be a node.</summary>
public sealed class HostIdentityTests
{
    private static readonly HostIdentity s_known = HostIdentity.Of("boot", "uuid", ["a", "b"]);

    [Theory]
    [InlineData("boot", "uuid", "a b", "member", Admission.Admitted)]
    [InlineData("boot", "uuid", "c", "member", Admission.Admitted)]
    [InlineData("next", "uuid", "a c", "member", Admission.Admitted)]
    [InlineData("next", "", "a", "member", Admission.Admitted)]
    [InlineData("next", "uuid", "c", "member", Admission.Unproven)]
    [InlineData("next", "other", "a", "member", Admission.Unproven)]
    [InlineData("next", "", "", "member", Admission.Unproven)]
    [InlineData("next", "uuid", "c", "left", Admission.Admitted)]
    [InlineData("next", "other", "c", "left", Admission.OtherMachine)]
    [InlineData("boot", "other", "c", "member", Admission.OtherMachine)]
    [InlineData("earlier", "uuid", "a b", "member", Admission.Superseded)]
    [InlineData("earlier", "uuid", "a b", "left", Admission.Admitted)]
    [InlineData("next", "other", "c", "replaced", Admission.Admitted)]
    public void A_new_boot_needs_proof_that_the_earlier_one_has_ended(
        string boot, string uuid, string cards, string state, Admission expected)
    {
        var host = HostIdentity.Of(boot, uuid, cards.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var cib = state == "member" ? Joined() : CibChanges.Apply(Joined(), new CibChange.LeaveNode("n1", 2)).Cib;

        Assert.Equal(expected, AdmissionRules.Decide(
            cib, "n1", state == "replaced" ? 4u : 1u, new Applicant("d", host, TimeSpan.Zero, IsConfirmed: false),
            new AdmissionFacts(WasActive: true)));
    }

    [Theory]
    [InlineData("boot", "uuid", "a b", false, false), InlineData("next", "uuid", "a b", false, false)]
    [InlineData("next", "uuid", "a b", true, true), InlineData("next", "other", "c", false, true)]
    [InlineData("next", "uuid", "c", false, true)]
    public void A_copy_that_leaves_does_not_take_the_node_along(
        string boot, string uuid, string cards, bool wasKeptOut, bool isCopy)
    {
        var host = HostIdentity.Of(boot, uuid, cards.Split(' '));
        var stopped = CibChanges.Apply(Joined(), new CibChange.LeaveNode("n1", 2)).Cib;
        Assert.Equal(isCopy, AdmissionRules.MayBeCopy(
            stopped, "n1", 1, host, wasKeptOut ? new DuplicateHost("n1", host.Text, 1, WasMember: false) : null));
    }

    [Fact]
    public void A_host_that_ran_beside_the_node_may_follow_it_once_it_is_confirmed_off()
    {
        var applicant = new Applicant("d", HostIdentity.Of("next", "uuid", ["c"]), TimeSpan.FromHours(1), false);
        Admission After(params CibChange[] changes) => AdmissionRules.Decide(
            changes.Aggregate(Joined(), (cib, change) => CibChanges.Apply(cib, change).Cib), "n1", 1, applicant,
            new AdmissionFacts(RanBeside: true));
        var lost = new CibChange.StartEpoch(2, [new EpochMember("n2", "e")], ["n2"], "n2", [], 2);

        Assert.Equal(Admission.RanBeside, After(new CibChange.LeaveNode("n1", 2)));
        Assert.Equal(Admission.Admitted, After(lost, new CibChange.ConfirmOff("n1", "alice", "", 3)));
    }

    [Fact]
    public void A_late_message_does_not_make_a_reboot_look_like_a_copy()
    {
        static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);
        var heard = LastHeard.After(LastHeard.After(null, "d", At(10), At(100)), "d", At(11), At(130));

        Assert.False(heard.IsAfterBoot(uptime: At(28), now: At(130)));
        Assert.True(heard.IsAfterBoot(uptime: At(35), now: At(130)));
    }

    [Fact]
    public void The_stored_and_sent_forms_stay_readable()
    {
        const string host = "host_0123abcd__11111111_22222222";
        var expected = new HostIdentity("0123abcd", "", ["11111111", "22222222"]);
        var applicant = new Applicant("d1", expected, TimeSpan.FromSeconds(42), IsConfirmed: true);
        var record = HostRecord.Parse(
            $$$"""{"node":"n1","nodeId":1,"host":"{{{host}}}","since":5,"earlierBoots":["a"],"crashes":[4],"duplicate":{"node":"n1","host":"h","at":6,"wasMember":true}}""");

        Assert.Equal(expected, HostIdentity.In($"d1.0.{host}"));
        Assert.Equal($"d1.{host}.up42.confirmed", applicant.Text);
        Assert.Equal(applicant, Applicant.Parse(applicant.Text));
        Assert.Equal(new DuplicateHost("n1", "h", 6, WasMember: true), record?.Duplicate);
        Assert.Null(HostIdentity.In("d1.0"));
        Assert.Null(Applicant.Parse($"d1.{host}.up99999999999999999999"));
    }

    private static Cib Joined()
    {
        var record = new HostRecord("n1", 1, s_known.Text, 1, [HostIdentity.Of("earlier", "", []).Boot], [], null);
        CibChange[] changes =
        [
            new CibChange.StartEpoch(1, [new EpochMember("n1", "c")], ["n1"], "n1", [], 1),
            new CibChange.ReportNode("n1", $"c.0.{s_known.Text}", [], 0, 1), record.Store(Configuration.Empty),
        ];
        return changes.Aggregate(Cib.Empty, (cib, change) => CibChanges.Apply(cib, change).Cib);
    }
}
