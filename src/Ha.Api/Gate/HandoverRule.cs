using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Api.Gate;

/// <summary>Refuses to give an address, device or directory to another resource while its holder cannot stop.</summary>
/// <remarks>The new resource would be probed first, and would take the old one's state for its own. A pure rename is
/// recognized as such.</remarks>
internal static class HandoverRule
{
    private const string Code = "handover";

    public static IEnumerable<FindingReply> Of(GateInput input) =>
        input.Next is { } next && WhyNotHandedOver(input.Cib, next, input.Now) is { } why
            ? [new(Code, FindingReply.ByCode, $"{why}.")
            {
                Fix = $"To apply the change anyway, add --accept {Code}.", ExitCode = ExitCode.CannotBeReached,
            }]
            : [];

    private static IEnumerable<Holding> HeldBy(Primitive primitive) =>
        Holding.AllOf(primitive.Agent, primitive.Parameters.EffectiveValues());

    private static string? WhyNotHandedOver(Cib cib, Configuration next, long now)
    {
        static IEnumerable<(Primitive Resource, Holding Held)> All(Configuration one) =>
            ServiceSet.AllOf(one).SelectMany(set => set.Members).SelectMany(HeldBy, (member, held) => (member, held));
        static IEnumerable<(Primitive Resource, Holding Held)> Only(Configuration one, Configuration other) =>
            All(one).ExceptBy(
                All(other).Select(pair => (pair.Resource.Id, pair.Held)), pair => (pair.Resource.Id, pair.Held));
        static bool IsRename(Primitive old, Primitive heir, Configuration next) => ServiceSet.Of(next, old.Id) is null
            && (heir.Agent, heir.Parameters.EffectiveValues()) == (old.Agent, old.Parameters.EffectiveValues());
        var added = Only(next, cib.Configuration).ToLookup(one => one.Held, one => one.Resource);
        return (
            from released in Only(cib.Configuration, next)
            let old = released.Resource
            from heir in added[released.Held]
            where !IsRename(old, heir, next)
            from node in cib.Status.Nodes
            where ActivityChecks.On(node, old.Id) == Activity.Started
            let wait = node.ProcessSince + PolicyEngine.DaemonGraceSeconds - now
            let isPaused = MaintenanceRules.IsUnmanaged(cib, old.Id, node.Name)
            where isPaused || (wait > 0 && ServiceSet.Of(next, old.Id) is null)
            select $"{heir.Id} would take over {released.Held.Value} while {old.Id} still runs on {node.Name}, because " + (isPaused
                ? "maintenance mode prevents its stop. End maintenance mode first"
                : $"ha has only just started there. Try again in {wait} s")).FirstOrDefault();
    }
}
