namespace Ha.Policy.Scheduling.Model;

/// <summary>What Pacemaker 2.1.5 does otherwise than we: rules that 3.0.2 has no more, and faults. No plan is made
/// with them: comparisons with an installed `crm_simulate` 2.1.5 ask with them, to show that a difference comes from
/// them and nothing else.</summary>
[Flags]
public enum EarlierRules : long
{
    /// <summary>The rules of today.</summary>
    None = 0,

    /// <summary>What a clone would like to be with (a positive score that is no must) says nothing to its instances.
    /// </summary>
    WishesOfClones = 1 << 0,

    /// <summary>What is colocated with a clone wishes nothing for single instances.</summary>
    WishesForInstances = 1 << 1,

    /// <summary>A must to be with a clone means the nodes of its instances, whatever node attribute it is about.
    /// </summary>
    ColocationByAttribute = 1 << 2,

    /// <summary>Colocations are looked at in one pass, musts among wishes; among equal ones the last written comes
    /// first.</summary>
    ColocationsInOnePass = 1 << 3,

    /// <summary>An active instance is offered its own node once; where another one is better, it goes with the rest,
    /// and its clone's colocations count twice for it. An instance of a clone of groups is there then already, and
    /// counts for nothing on that node.</summary>
    InstancesMove = 1 << 4,

    /// <summary>Two negatives never make a wish, not even for a dependent that has one node left.</summary>
    DoubleNegatives = 1 << 5,

    /// <summary>Of nodes with the same room, that counts which comes first in a hash table of their ids; and where free
    /// capacities decide, but do not order nodes fully.</summary>
    NodesByHash = 1 << 6,

    /// <summary>Guest and remote nodes whose state nobody has read have no attributes, not even a name: colocations
    /// take one for the other.</summary>
    UnknownGuestsAreAlike = 1 << 7,

    /// <summary>A monitor that found an instance promoted makes it promoted, though that failure has expired.
    /// </summary>
    ExpiredPromotedCounts = 1 << 8,

    /// <summary>A monitor that is to be set up afresh, for its failure expired, is so on the node that the resource
    /// leaves, too.</summary>
    MonitorsStayBehind = 1 << 9,

    /// <summary>What is colocated with a dependent counts by that colocation alone, however little the dependent itself
    /// is to be with the primary.</summary>
    FactorsStandAlone = 1 << 10,

    /// <summary>To be away from something with one role only is to be away from it altogether.</summary>
    NegativesForAllRoles = 1 << 11,

    /// <summary>Who is promoted rests also on where things could go that a promoted instance would like to be with.
    /// </summary>
    WishesOfPromoted = 1 << 12,

    /// <summary>What is active on a node in maintenance is unmanaged, and elsewhere still watched.</summary>
    MaintenanceStaysWithNodes = 1 << 13,

    /// <summary>What must be with a group starts, though the group cannot.</summary>
    GroupsBlockNobody = 1 << 14,

    /// <summary>A location's rule that holds on the nodes that a bundle makes lets others in there; one whose
    /// conditions are joined by "or" does not.</summary>
    RulesReachIntoBundles = 1 << 15,

    /// <summary>A remote or guest node whose connection left the configuration before anything was heard of it is
    /// fenced like one that is expected.</summary>
    FormerConnectionsAreUnseen = 1 << 16,

    /// <summary>What is to be with a group says nothing to those that the group is to be with, until the group is being
    /// placed; from then on it counts twice.</summary>
    DependentsOfGroups = 1 << 17,

    /// <summary>An instance of an interleaved clone that is to be away from another clone is kept from the one instance
    /// there that it would be paired with.</summary>
    NegativesInPairs = 1 << 18,

    /// <summary>An instance of a clone with roles that has no place counts for what is to be with the clone, and comes
    /// among those that are worth nothing.</summary>
    PlacelessCount = 1 << 19,

    /// <summary>Who would like to be away from a clone that is on all of its nodes is kept from all of them but one.
    /// </summary>
    NegativesInPart = 1 << 20,

    /// <summary>What would like to be with something brings that forward, though it must heed the place of the first.
    /// </summary>
    WishesBeforeMusts = 1 << 21,

    /// <summary>A remote node that cannot be reached, where something failed, is unclean even without fencing: nothing
    /// is stopped there any more.</summary>
    UnfencedRemotesAreLost = 1 << 22,

    /// <summary>A member of a group that was put in before active ones starts without waiting for their stop.</summary>
    NewMembersWaitForNobody = 1 << 23,

    /// <summary>What is left alone although it should restart counts as about to start: so does its clone.</summary>
    UnmanagedAreToStart = 1 << 24,

    /// <summary>A graph may have actions that wait for each other, or for one that is not in it: neither ever happens.
    /// </summary>
    GraphsMayStall = 1 << 25,

    /// <summary>A simulated run records that a monitor was cancelled, and keeps what the monitor had found.</summary>
    CancelledMonitorsStay = 1 << 26,

    /// <summary>Who must come after a clone restarts with every plan, as long as an instance of the clone is to start
    /// and cannot.</summary>
    StuckInstancesRestart = 1 << 27,

    /// <summary>Where something is that is to be with an unpromoted instance, an instance is rather promoted: so the
    /// two may change places with every plan.</summary>
    CompanionsOfUnpromotedPromote = 1 << 28,

    /// <summary>A monitor whose failure expired, and that had other parameters then, is set up afresh with every plan,
    /// also after that was done.</summary>
    ExpiredMonitorsBeginAgain = 1 << 29,

    /// <summary>An instance that cannot start is told that others did.</summary>
    StoppedAreTold = 1 << 30,

    /// <summary>An instance of a clone of groups counts as active on one node more for each member there that is left
    /// alone.</summary>
    UnmanagedCountTwice = 1L << 31,
}
