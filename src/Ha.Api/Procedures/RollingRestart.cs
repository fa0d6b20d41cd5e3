using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Policy;
using static Ha.Api.Procedures.ProcedureDecision;

namespace Ha.Api.Procedures;

/// <summary>Restarts a clone on one node at a time, the promoted instance last. It stops an instance only while another
/// one is healthy, and ends at the first failure.</summary>
internal sealed class RollingRestart() : ProcedureKind(ProcedureNames.RollingRestart, Clone)
{
    public const string Prepare = "prepare", Stop = "stop", Verify = "verify";

    private const string Remaining = "remaining", Count = "count";

    public static RollingRestart Kind { get; } = new();

    public override ProcedureDecision Start(HealthInput input, Procedure wanted)
    {
        var id = wanted.Resource;
        if (DatabaseView.Find(input.Cib, id) is { } database)
        {
            return Refuse($"{id} is a replicated database. Run 'ha db restart {database.Id}' instead.");
        }

        if (Procedure.Working(input.Cib.Configuration)
            .FirstOrDefault(one => one.Kind != Name && !WitnessPatch.IsRestricted(input.Cib, one.Node))
            is { } other)
        {
            return Refuse($"{other.Key} is running. Wait for it with 'ha procedures wait {other.Key}'.");
        }

        var members = MembersOf(input, id);
        var nodes = HealthyNodes(members).OrderBy(node => members.Exists(one => one.PromotedOn.Contains(node)))
            .ToList();
        if (nodes.Count < 2 || members.Exists(one => !one.IsManaged))
        {
            return Refuse($"A rolling restart needs at least two healthy instances of {id}, outside maintenance mode. Run 'ha why {id}' for details, or restart it without --rolling.");
        }

        return new(
            wanted.With(Remaining, nodes).With(Count, $"{nodes.Count}") with { Phase = Prepare },
            $"This restarts {id} on {string.Join(", then ", nodes)}.");
    }

    public override ProcedureStep? Next(HealthInput input, Procedure procedure)
    {
        var (cib, members, remaining) = (input.Cib, MembersOf(input, procedure.Resource), procedure.Words(Remaining));
        var primitives = ServiceSet.Of(cib.Configuration, procedure.Resource)?.Members ?? [];
        var problem = HealthyTime.FailureSince(cib, primitives, procedure.StartedAt)
            ?? (IsOverdue(input, procedure) ? $"its instances did not become healthy within {procedure.TimeoutSeconds} s" : null);
        if (problem is not null || remaining is not [var node, .. var later])
        {
            var untouched = remaining.Skip(procedure.Phase == Prepare ? 0 : 1).DefaultIfEmpty("no node");
            return Abort(procedure, ExitCode.NotAchieved, $"The rolling restart of {procedure.Resource} has stopped, because {problem}. Not restarted: {string.Join(", ", untouched)}.");
        }

        if (procedure.Phase == Stop)
        {
            return AwaitStop(input, procedure, members, node);
        }

        // An instance can restart on another node, so only their number must be restored.
        if (!input.IsSettled || HealthyNodes(members).Count < int.Parse(procedure.Value(Count), provider: null)
            || members.Exists(HealthRules.LacksPromotion) || !HealthyTime.HasPassed(cib, primitives, input.Now))
        {
            return null;
        }

        return (procedure.Phase, later) switch
        {
            (Verify, []) => Finish(procedure),
            (Verify, _) => Enter(procedure.With(Remaining, later), Prepare),
            _ => Enter(procedure, Stop),
        };
    }

    public override IEnumerable<CibChange> Undo(Cib cib, Procedure procedure) =>
        from node in cib.Status.Nodes
        where IsBanned(node, procedure)
        select Ban(procedure, node.Name, isOn: false);

    public override string Describe(Procedure procedure) => (procedure, procedure.Words(Remaining)) switch
    {
        ({ State: ProcedureStates.Done }, _) => $"{procedure.Resource} has been restarted on all its nodes.",
        ({ Phase: Stop }, [var node, ..]) => $"Stopping {procedure.Resource} on {node}.",
        ({ Phase: Verify }, [var node, ..]) => $"Starting {procedure.Resource} on {node}, and waiting until it has stayed healthy (min-healthy-time).",
        _ => $"Checking that all instances of {procedure.Resource} are healthy.",
    };

    public override string DescribeCancel(Procedure procedure) =>
        "A stopped instance starts again, and no further one is restarted.";

    // The ban is set here, because a restart of the node's daemon removes it.
    private static ProcedureStep? AwaitStop(
        HealthInput input, Procedure procedure, List<ResourcePlan> members, string node)
    {
        if (HealthyNodes(members).TrueForAll(other => other == node) && input.IsSettled)
        {
            return Abort(procedure, ExitCode.NotAchieved, $"The rolling restart of {procedure.Resource} has stopped, because no instance is healthy outside {node}.");
        }

        if (!input.IsSettled)
        {
            return null;
        }

        if (members.TrueForAll(one => !one.ActiveOn.Contains(node)))
        {
            return Enter(procedure, Verify, Ban(procedure, node, isOn: false));
        }

        return IsBanned(input.Cib.Status.Find(node), procedure) ? null : new(null, Ban(procedure, node, isOn: true));
    }

    private static List<ResourcePlan> MembersOf(HealthInput input, string clone) =>
        [.. input.Plan.Resources.Where(one => one.Collective == clone && one.IsWanted)];

    private static List<string> HealthyNodes(List<ResourcePlan> members) =>
    [
        .. members.Take(1).SelectMany(one => one.ActiveOn)
            .Where(node => members.TrueForAll(one => one.ActiveOn.Contains(node) && !one.FailedOn.Contains(node))),
    ];

    private static bool IsBanned(NodeState? node, Procedure procedure) =>
        node?.Attributes.FindFirst(RestartRequests.NodePrefix + procedure.Resource) is not null;

    private static CibChange.SetAttribute Ban(Procedure procedure, string node, bool isOn) =>
        new(node, RestartRequests.NodePrefix + procedure.Resource, isOn ? "true" : null, IsPermanent: false, "rolling restart");
}
