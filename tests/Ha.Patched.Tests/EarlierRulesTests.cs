using Ha.Policy.Scheduling.Model;
using Ha.Tests.Scheduling;

namespace Ha.Patched.Tests;

/// <summary>What an earlier Pacemaker makes of clusters that we plan otherwise: each of its rules does what
/// differences.md says of it.</summary>
public sealed class EarlierRulesTests
{
    private readonly RandomClusterTests _clusters = new();

    [Fact]
    public void Actions_that_wait_for_each_other_stay_in_the_graph() => Assert.ThrowsAny<Xunit.Sdk.XunitException>(
        () => By(EarlierRules.GraphsMayStall, () => _clusters.A_guest_whose_host_follows_one_of_several("")));

    [Theory]
    [InlineData(EarlierRules.NewMembersWaitForNobody, "\n")]
    public void A_new_member_before_one_that_is_left_alone_waits_for_its_stop(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.A_new_member_before_one_that_is_left_alone_waits_for_its_stop(expected));

    [Theory]
    [InlineData(EarlierRules.UnmanagedAreToStart, true)]
    public void What_failed_and_is_left_alone_starts_no_clone(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.What_failed_and_is_left_alone_starts_no_clone(expected));

    [Theory]
    [InlineData(EarlierRules.StuckInstancesRestart, true)]
    public void Who_follows_a_clone_that_cannot_start_everywhere_stays(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.Who_follows_a_clone_that_cannot_start_everywhere_stays(expected));

    [Theory]
    [InlineData(EarlierRules.CompanionsOfUnpromotedPromote, 109)]
    public void Who_is_to_be_with_an_unpromoted_instance_speaks_for_no_promotion(EarlierRules rules, int expected) =>
        By(rules, () => _clusters.Who_is_to_be_with_an_unpromoted_instance_speaks_for_no_promotion(expected));

    [Theory]
    [InlineData(EarlierRules.CancelledMonitorsStay, "Started\t [ alpha beta ]")]
    public void What_moves_as_its_monitor_is_cancelled(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.What_moves_as_its_monitor_is_cancelled(expected));

    [Theory]
    [InlineData(EarlierRules.ExpiredPromotedCounts, "\t FAILED Promoted beta (UNCLEAN)")]
    public void An_expired_monitor_that_found_it_promoted_on_a_lost_node(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.An_expired_monitor_that_found_it_promoted_on_a_lost_node(expected));

    [Theory]
    [InlineData(EarlierRules.FactorsStandAlone, "a allocation score on beta: -50")]
    public void What_hangs_on_a_dependent_counts_by_both(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.What_hangs_on_a_dependent_counts_by_both(expected));

    [Theory]
    [InlineData(EarlierRules.WishesOfPromoted, "p:0 promotion score on beta: 0")] // less what a is worth there
    public void Where_a_promoted_instance_would_like_to_be(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.Where_a_promoted_instance_would_like_to_be(expected));

    [Theory]
    [InlineData(EarlierRules.NegativesForAllRoles, true)]
    public void To_be_away_with_one_role(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.To_be_away_with_one_role(expected));

    [Theory]
    [InlineData(EarlierRules.MonitorsStayBehind, 2)]
    public void An_expired_monitor_of_what_moves(EarlierRules rules, int expected) =>
        By(rules, () => _clusters.An_expired_monitor_of_what_moves(expected));

    [Theory]
    [InlineData(EarlierRules.NegativesInPairs, 1)] // beside the other's second instance, and restarted for ever
    public void An_interleaved_clone_that_is_to_be_away_from_another(EarlierRules rules, int expected) =>
        By(rules, () => _clusters.An_interleaved_clone_that_is_to_be_away_from_another(expected));

    [Theory]
    [InlineData(EarlierRules.PlacelessCount, 0)] // 10 less for the instance that gamma would have
    public void To_be_with_a_clone_with_roles_that_has_a_node_too_few(EarlierRules rules, int expected) =>
        By(rules, () => _clusters.To_be_with_a_clone_with_roles_that_has_a_node_too_few(expected));

    [Theory]
    [InlineData(EarlierRules.InstancesMove, 0, 20)] // asked a second time, it hears its clone's colocation again
    [InlineData(EarlierRules.InstancesMove, -1, 20)]
    public void An_instance_that_would_rather_move(EarlierRules rules, int own, int expected) =>
        By(rules, () => _clusters.An_instance_that_would_rather_move(own, expected));

    [Theory]
    [InlineData(EarlierRules.FormerConnectionsAreUnseen, "RemoteNode g: UNCLEAN (offline)")]
    public void A_guest_that_nobody_has_seen_or_wants(EarlierRules rules, string expected) =>
        By(rules, () => _clusters.A_guest_that_nobody_has_seen_or_wants(expected));

    [Theory]
    [InlineData(EarlierRules.NegativesInPart, true)] // kept from alpha and beta, it would go back and forth
    public void Who_would_rather_be_away_from_a_clone_that_is_everywhere_stays(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.Who_would_rather_be_away_from_a_clone_that_is_everywhere_stays(expected));

    [Theory]
    [InlineData(EarlierRules.UnfencedRemotesAreLost, false)]
    public void What_is_on_a_remote_node_stops_before_it_starts_elsewhere(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.What_is_on_a_remote_node_stops_before_it_starts_elsewhere(expected));

    [Fact]
    public void What_is_in_a_failed_container_stops_before_anybody_looks_for_the_next_connection() => By(
        EarlierRules.GraphsMayStall,
        _clusters.What_is_in_a_failed_container_stops_before_anybody_looks_for_the_next_connection);

    [Theory]
    [InlineData(EarlierRules.ExpiredMonitorsBeginAgain, 1)]
    public void An_expired_monitor_that_was_set_up_since(EarlierRules rules, int expected) =>
        By(rules, () => _clusters.An_expired_monitor_that_was_set_up_since(expected));

    [Theory]
    [InlineData(EarlierRules.StoppedAreTold, true)]
    public void An_instance_that_cannot_start_is_told_of_no_others(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.An_instance_that_cannot_start_is_told_of_no_others(expected));

    [Theory]
    [InlineData(EarlierRules.InstancesMove, false)]
    [InlineData(EarlierRules.InstancesMove | EarlierRules.UnmanagedCountTwice, true)] // the other one chooses first
    public void A_group_with_a_member_that_is_left_alone_keeps_its_node_first(EarlierRules rules, bool expected) =>
        By(rules, () => _clusters.A_group_with_a_member_that_is_left_alone_keeps_its_node_first(expected));

    private static void By(EarlierRules rules, Action test) => EarlierPacemaker.By(rules, () =>
    {
        test();
        return true;
    });
}
