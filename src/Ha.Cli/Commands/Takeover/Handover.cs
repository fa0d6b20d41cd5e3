using Ha.Api;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Carries out <see cref="HandoverRules"/> on one node, and waits for all nodes after each phase.</summary>
internal sealed class Handover(string self, IClusterManager pacemaker, IClusterManager own)
{
    /// <summary>Sends a message, and returns the corresponding message of every node, in the same order on
    /// all.</summary>
    public required Func<HandoverMessage, Task<IReadOnlyList<HandoverMessage>>> Exchange { get; init; }

    /// <summary>Returns why this node is not ready; empty if it is.</summary>
    public required Func<Task<string>> Check { get; init; }

    public required Action<HandoverRecord> Save { get; init; }

    public required Action<string> Report { get; init; }

    /// <summary>Hands the cluster over, and returns the exit code and the result.</summary>
    public async Task<(int Code, string Text)> Run(Manager wanted, HandoverRecord? stored)
    {
        var state = new HostState(
            wanted, await pacemaker.State(), await own.State(), await Of(HandoverRules.Other(wanted))
                .IsEnabled(), stored);
        var nodes = await Exchange(new HandoverMessage(self, state));
        var (record, refusal) = HandoverRules.Begin(wanted, nodes);
        if (record is null or { Phase: HandoverPhase.Done })
        {
            return record is null ? (ExitCode.Refused, refusal) : (ExitCode.Ok, $"{wanted} already manages this cluster.");
        }

        var failure = "";
        while (record.Phase != HandoverPhase.Done)
        {
            var results = await Exchange(await TryPhase(record, isFirst: nodes[0].Node == self));
            var errors = string.Join('\n', results.Where(one => one.Error.Length > 0).Select(one => $"{one.Node}: {one.Error}"));
            if (errors.Length == 0)
            {
                record = HandoverRules.Next(record, results);
                continue;
            }

            if (HandoverRules.AfterFailure(record) is not { } back)
            {
                return Ended(record, errors);
            }

            Report($"{errors}\nThe cluster now returns to {back.Target}.");
            (record, failure) = (back, errors);
        }

        Save(record);
        return record.Target != wanted ? (ExitCode.Failed, $"The handover failed, and {record.Target} manages the cluster again.\n{failure}")
            : (ExitCode.Ok, $"{wanted} now manages this cluster{(record.WasPaused ? ", which stays in maintenance mode" : "")}.");
    }

    private IClusterManager Of(Manager manager) => manager == Manager.Pacemaker ? pacemaker : own;

    private async Task<HandoverMessage> TryPhase(HandoverRecord record, bool isFirst)
    {
        try
        {
            if (record.Phase != HandoverPhase.Check)
            {
                Save(record);
            }

            Report($"{record.Phase}: {Describe(record)}");
            return await RunPhase(record, isFirst);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return new HandoverMessage(self, Error: e.Message);
        }
    }

    // The first node does what affects the whole cluster.
    private async Task<HandoverMessage> RunPhase(HandoverRecord record, bool isFirst)
    {
        var (source, target, snapshot) = (Of(HandoverRules.Other(record.Target)), Of(record.Target), record.Snapshot);
        switch (record.Phase)
        {
            case HandoverPhase.Check:
                return new HandoverMessage(self, Error: await Check());
            case HandoverPhase.Freeze when isFirst:
                return new HandoverMessage(self, Snapshot: await source.Freeze());
            case HandoverPhase.Stop:
                await source.Stop(snapshot);
                break;
            case HandoverPhase.Prepare when HandoverRules.IsForward(record):
                await target.Stop(null);
                await target.Prepare(snapshot!);
                break;
            case HandoverPhase.Start:
                await target.Start(snapshot, record.EnabledOn.Contains(self));
                break;
            case HandoverPhase.Load when isFirst && snapshot is not null:
                await target.Load(snapshot);
                break;
            case HandoverPhase.Compare when isFirst && snapshot is not null:
                return new HandoverMessage(self, Error: await Differences(record, snapshot, target));
            case HandoverPhase.Resume when isFirst && await target.State() < ManagerState.Paused:
                await target.Resume(record.WasPaused);
                break;
        }

        return new HandoverMessage(self);
    }

    private static async Task<string> Differences(HandoverRecord record, Snapshot snapshot, IClusterManager target)
    {
        var (placement, actions) = await target.Observe();
        string[] lines =
        [
            .. snapshot.Placement.Except(placement).Select(line => $"before the handover: {line}"),
            .. placement.Except(snapshot.Placement).Select(line => $"now: {line}"),
            .. actions.Where(_ => !record.WasPaused).Select(line => $"{record.Target} would run: {line}"),
        ];
        return lines.Length == 0 ? "" : $"The resources would not stay as they were.\n  {string.Join("\n  ", lines)}";
    }

    private static string Describe(HandoverRecord record) => record.Phase switch
    {
        HandoverPhase.Check => "inspecting the cluster and this host",
        HandoverPhase.Freeze => $"putting {HandoverRules.Other(record.Target)} in maintenance mode. No failure is recovered until the handover ends",
        HandoverPhase.Stop => $"stopping {HandoverRules.Other(record.Target)}. The resources keep running",
        HandoverPhase.Prepare => $"preparing the files of {record.Target}",
        HandoverPhase.Start => $"starting {record.Target}",
        HandoverPhase.Load => "transferring the configuration and the state",
        HandoverPhase.Compare => "probing the resources",
        _ => "ending maintenance mode",
    };

    private static (int Code, string Text) Ended(HandoverRecord record, string errors)
    {
        var (again, back, accept) = record.Target == Manager.HaCluster
            ? ("ha takeover", "ha takeover --undo", "ha resume")
            : ("ha takeover --undo", "ha takeover", $"crm_attribute --name {HandoverRules.MaintenanceOption} --delete");
        var choice = $"Correct the cause and repeat '{again}' on all nodes, or run '{back}' on all nodes to go back.";
        return record.Phase switch
        {
            HandoverPhase.Check => (ExitCode.Refused, $"Nothing was changed.\n{errors}"),
            HandoverPhase.Compare => (ExitCode.NotAchieved,
                $"{errors}\n{record.Target} stays in maintenance mode, and recovers no failure. {choice} To accept the difference, run '{accept}'."),
            HandoverPhase.Resume => (ExitCode.NotAchieved, $"{errors}\nCheck the status of {record.Target}, and repeat '{again}' on all nodes."),
            _ => (ExitCode.Failed, $"{errors}\nThe resources keep running, but no failure is recovered. {choice}"),
        };
    }
}
