using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy.Scheduling.Model;
using Ha.Policy.Scheduling.Unpack;

namespace Ha.Policy.Live;

/// <summary>Keeps healthy resources running if they newly depend on one of the <see cref="NewResources"/> that can run
/// nowhere. Stopping them would only cause an outage.</summary>
/// <remarks>
/// <para>Such a resource stays exactly as it runs, even if the same change gave it other parameters. It is never
/// started, moved or promoted without the new resource, because it may then use the wrong data. All other reasons to
/// stop it still apply.</para>
/// <para>Until the new resource has been probed, <see cref="RelatedProbes"/> holds the stops back.</para>
/// </remarks>
/// <param name="Run">The run to carry out.</param>
/// <param name="Strict">The run with all constraints, which explains why a resource cannot start.</param>
/// <param name="Kept">For each primitive that keeps running, the new resources that it lacks.</param>
internal sealed record MissingDependencies(PolicyRun Run, PolicyRun Strict, ValueMap<ValueList<string>> Kept)
{
    // Each trial costs one scheduler run.
    private const int MaxTrials = 3;

    /// <summary>Runs the scheduler, if necessary again without the dependencies that cannot be met.</summary>
    /// <param name="cib">The state as recorded.</param>
    /// <param name="input">The scheduler's input.</param>
    /// <param name="schedule">Runs the scheduler.</param>
    public static MissingDependencies Schedule(Cib cib, Cib input, Func<Cib, PolicyRun> schedule)
    {
        var strict = schedule(input);
        var unchanged = new MissingDependencies(strict, strict, default);
        if (Missing(cib, strict) is not [_, ..] missing)
        {
            return unchanged;
        }

        var links = new RelatedProbes(strict, []);
        var related = Primitives(strict).Where(one => missing.Exists(other => links.AreRelated(one, other))).ToList();
        var held = related.FindAll(IsHeld);
        var healthy = held.FindAll(one => one is { HasFailed: false, ActiveOn.Count: 1 } && !missing.Contains(one));
        var missingIds = missing.Select(one => one.Source.Id).ToHashSet(StringComparer.Ordinal);
        var loose = input with
        {
            Configuration =
                WithStartedDefinitions(LooseConfiguration.Without(input.Configuration, missingIds), strict, healthy),
        };
        var allowed = Activations(related).ToHashSet();
        var ids = related.Select(one => one.Source.Id).ToHashSet(StringComparer.Ordinal);
        var bans = held.Where(one => one.Top().Clone is null || missing.Contains(one) || healthy.Contains(one))
            .SelectMany(one => BansOf(one, strict)).ToHashSet();
        for (var trials = 0; healthy.Count > 0 && trials < MaxTrials; trials++)
        {
            var trial = schedule(
                TrialRuns.With(loose, bans.Select(ConstraintOf).OrderBy(one => one.Id, StringComparer.Ordinal)));
            var extra = Activations(Primitives(trial).Where(one => ids.Contains(one.Source.Id))).Except(allowed)
                .ToList();
            if (extra.Count == 0)
            {
                var kept = KeptBy(
                    trial, healthy,
                    one => missing.Where(other => links.AreRelated(one, other) && !IsLater(other, one)));
                var needed = LooseConfiguration.Prerequisites(input.Configuration, missingIds);
                return kept.IsEmpty || !needed.All(id => KeepsRunning(trial.Find(id))) ? unchanged
                    : new MissingDependencies(trial, strict, kept);
            }

            bans.UnionWith(extra.Where(one => one.Task != Tasks.Promote).Select(one => (one.Subject, one.Node)));
        }

        return unchanged;
    }

    /// <summary>Completes the report of <see cref="Run"/>. Its bans would hide why a resource is not started.</summary>
    /// <param name="resources">The report of <see cref="Run"/>.</param>
    /// <param name="report">Returns the report of another run.</param>
    public ValueList<ResourcePlan> Explain(
        ValueList<ResourcePlan> resources, Func<PolicyRun, ValueList<ResourcePlan>> report)
    {
        if (Kept.IsEmpty)
        {
            return resources;
        }

        var own = resources.ToDictionary(one => one.Id, StringComparer.Ordinal);
        return
        [
            .. report(Strict).Select(strict => own.GetValueOrDefault(strict.Id) is { Targets.IsEmpty: false } placed
                ? placed with { RunsWithout = Kept.GetValueOrDefault(strict.Id) } : strict),
        ];
    }

    private static IEnumerable<PolicyResource> Primitives(PolicyRun run) =>
        run.All().Where(one => one is { IsPrimitive: true, IsRemoved: false });

    // An administrator who has disabled the new resource has asked for the stops. A ticket may have to stop
    // the others through it.
    private static List<PolicyResource> Missing(Cib cib, PolicyRun run) =>
        NewResources.Of(cib).ToHashSet(StringComparer.Ordinal) is not { Count: > 0 } ids ? [] :
        [
            .. Primitives(run).Where(one => ids.Contains(one.Source.Id)).GroupBy(one => one.Source.Id)
                .Where(instances => instances.All(
                    one => CannotStart(one) && !ResourceSettings.IsDisabled(one) && !NeedsOwnTicket(cib, one)))
                .SelectMany(instances => instances),
        ];

    private static bool NeedsOwnTicket(Cib cib, PolicyResource resource) => cib.Configuration.Constraints
        .OfType<TicketConstraint>().SelectMany(one => one.Sets.SelectMany(set => set.Members).Append(one.Resource))
        .Any(id => id == resource.Source.Id || id == SubjectOf(resource));

    private static bool KeepsRunning(PolicyResource? resource) => resource is not null
        && PolicyRun.AllOf(resource)
            .Where(one => one.IsPrimitive && (one.ActiveOn.Count > 0 || one.Top().Clone is null))
            .ToList() is [_, ..] parts
        && parts.TrueForAll(one => one.ActiveOn.Count > 0
            && !HasAction(one, action => action is { Task: Tasks.Stop or Tasks.Demote, IsOptional: false }));

    private static bool IsLater(PolicyResource member, PolicyResource than) =>
        than.Parent?.Source is Group group
        && group.Members.SkipWhile(one => one.Id != than.Source.Id).Any(one => one.Id == member.Source.Id);

    private static bool CannotStart(PolicyResource resource) =>
        resource.AssignedTo is null || IsBlocked(resource, Tasks.Start);

    private static bool IsHeld(PolicyResource resource) => CannotStart(resource) || (resource.Role == Role.Promoted
        && (resource.NextRole != Role.Promoted || IsBlocked(resource, Tasks.Promote)));

    private static bool IsBlocked(PolicyResource resource, string task) =>
        HasAction(resource, action => action.Is(task) && !action.IsRunnable);

    private static bool HasAction(PolicyResource resource, Func<PolicyAction, bool> isWanted)
    {
        foreach (var action in resource.Actions)
        {
            if (isWanted(action))
            {
                return true;
            }
        }

        return false;
    }

    private static IEnumerable<(string Id, string Subject, string Task, string Node)> Activations(
        IEnumerable<PolicyResource> resources)
    {
        foreach (var resource in resources)
        {
            foreach (var action in resource.Actions)
            {
                if (action is
                    { Task: Tasks.Start or Tasks.Promote, IsOptional: false, IsRunnable: true, Node: { } node })
                {
                    yield return (resource.Source.Id, SubjectOf(resource), action.Task, node.Name);
                }
            }
        }
    }

    // A location constraint cannot refer to a part of a clone.
    private static string SubjectOf(PolicyResource resource) =>
        resource.Top().Clone is null ? resource.Id : resource.Top().Id;

    private static IEnumerable<(string Subject, string Node)> BansOf(PolicyResource resource, PolicyRun run)
    {
        var used = PolicyRun.AllOf(resource.Top().Clone is null ? resource : resource.Top())
            .Where(one => one is { IsPrimitive: true, HasFailed: false }).SelectMany(one => one.ActiveOn);
        return run.Nodes.Except(used).Select(node => (SubjectOf(resource), node.Name));
    }

    private static LocationConstraint ConstraintOf((string Subject, string Node) ban) => new()
    {
        Id = $"until-new-dependency-runs:{ban.Subject}:{ban.Node}", Resource = ban.Subject, Node = ban.Node, Score = "-INFINITY",
    };

    // The new parameters would cause a restart, and may refer to the new resource.
    private static Configuration WithStartedDefinitions(
        Configuration configuration, PolicyRun run, List<PolicyResource> healthy)
    {
        Resource AsStarted(Resource resource) => resource is Primitive primitive
            && healthy.Find(one => one.Source.Id == primitive.Id) is { ActiveOn: [var node] } running
            && StartedWith.OutdatedEntryOf(run, running, node) is { Digest: { } digest }
            && StartedWith.DefinitionOf(run, running, node, digest) is { } former
                ? configuration.WithTemplate(primitive) with
                {
                    TemplateId = null, Agent = former.Agent, Parameters = former.Parameters,
                }
                : resource;
        return configuration with { Resources = ResourceTree.Map(configuration.Resources, AsStarted) };
    }

    private static ValueMap<ValueList<string>> KeptBy(
        PolicyRun trial, List<PolicyResource> healthy, Func<PolicyResource, IEnumerable<PolicyResource>> missingOf) =>
        ValueMap<ValueList<string>>.Of(healthy
            .Where(old => Primitives(trial).Any(one => one.Source.Id == old.Source.Id
                && one.AssignedTo?.Name == old.ActiveOn[0].Name && !IsHeld(one)))
            .DistinctBy(old => old.Source.Id)
            .Select(old => KeyValuePair.Create(
                old.Source.Id, missingOf(old).Select(one => one.Source.Id).Distinct().ToValueList())));
}
