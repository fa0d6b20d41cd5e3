using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Policy;

namespace Ha.Api.Gate;

/// <summary>Refuses to give an address, device or directory to a new resource while its holder cannot stop.</summary>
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
        static List<Primitive> Only(Configuration one, Configuration other) =>
            [.. ServiceSet.AllOf(one).SelectMany(set => set.Members)
                .Where(member => ServiceSet.Of(other, member.Id) is null)];
        var added = Only(next, cib.Configuration)
            .SelectMany(HeldBy, (one, held) => (Resource: one, Held: held))
            .ToLookup(one => one.Held, one => one.Resource);
        return (
            from old in Only(cib.Configuration, next)
            let values = old.Parameters.EffectiveValues()
            from pair in HeldBy(old)
            from heir in added[pair]
            where (heir.Agent, heir.Parameters.EffectiveValues()) != (old.Agent, values)
            from node in cib.Status.Nodes
            where ActivityChecks.On(node, old.Id) == Activity.Started
            let wait = node.ProcessSince + PolicyEngine.DaemonGraceSeconds - now
            let isPaused = MaintenanceRules.IsUnmanaged(cib, old.Id, node.Name)
            where isPaused || wait > 0
            select $"{heir.Id} would take over {pair.Value} while {old.Id} still runs on {node.Name}, because " + (isPaused
                ? "maintenance mode prevents its stop. End maintenance mode first, or apply only the rename now"
                : $"ha has only just started there. Try again in {wait} s")).FirstOrDefault();
    }
}
