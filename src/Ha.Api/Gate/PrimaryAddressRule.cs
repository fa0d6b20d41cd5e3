using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.Api.Gate;

/// <summary>Refuses to untie an address from a promoted role. The new file alone cannot show that.</summary>
internal static class PrimaryAddressRule
{
    public static IEnumerable<FindingReply> Of(GateInput input) => input.Next is not { } next ? [] :
        from before in ServiceSet.AllOf(input.Cib.Configuration)
        from primary in before.IsClone ? [] : PromotionNeeds.Of(input.Cib, before)
        from address in before.Members
        where VirtualAddresses.Of(address).Any() && ServiceSet.Of(next, primary) is not null
            && ServiceSet.Of(next, address.Id) is { } after
            && after.Members.All(one => VirtualAddresses.Of(one).Any())
            && after.Followed.All(id => id == primary)
            && !PromotionNeeds.PromotedWith(next, after).Any()
            && MetaAttributes.Of(next, address.Id, "target-role") != "Stopped"
        select GateText.Danger(
            "HA2268", new Position("", 0, 0), $"the address '{address.Id}' would no longer follow the promoted instance of '{primary}', so clients could reach a replica",
            "keep its colocation with with-rsc-role = Promoted");
}
