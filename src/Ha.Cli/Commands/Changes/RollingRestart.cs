using System.CommandLine;
using Ha.Api;
using Ha.Api.Views;
using Ha.InformationBase.Model;
using Ha.Resources.Database;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha db restart</c> command: restarts the replicas one at a time, switches over, and restarts the old
/// primary. Each step waits until the database is healthy again, so an interruption leaves it running.</summary>
internal sealed class RollingRestart(ParseResult parsed, ChangeFlags flags, string resource)
{
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(300);

    private readonly Invocation _call = CommandRoot.InvocationOf(parsed);

    // The primary at the end of the last step. Only the switchover may change it.
    private string? _primary;

    public static Command Make()
    {
        var (name, flags) = (Arguments.Name("resource", "The database resource"), new ChangeFlags());
        var command = new Command("restart", "Restart the replicas one at a time, then switch over and restart the old primary") { name };
        flags.AddTo(command);
        command.SetAction(
            (parsed, cancel) => new RollingRestart(parsed, flags, parsed.GetRequiredValue(name)).Run(cancel));
        return command;
    }

    private static bool IsReady(DatabaseView database) => database.Primary is { } primary
        && database.Servers().Where(server => server.Role != "stopped").All(server => server.Node == primary
            || (server.LagSeconds is not null && database.Published(server.Node, DatabaseNames.Request) is null
                && (server.RestartPending.Length > 0 || !AgentNotes.Of(database.Cib).Any(
                    note => note.ResourceId == database.Id && note.Node == server.Node))));

    private async Task<int> Run(CancellationToken cancel)
    {
        var (database, code) = await DatabaseCommands.Read(parsed, resource, cancel);
        if (database is null)
        {
            return code;
        }

        var replicas = database.Servers().Where(server => server.Role == "replica").Select(server => server.Node).ToList();
        if (database.Primary is not { } primary || replicas.Count == 0 || !IsReady(database))
        {
            return _call.Fail(
                ExitCode.Refused, $"A rolling restart requires a primary and at least one replica, and all replicas must be replicating. Run 'ha why {database.Id}' for details.");
        }

        if (database.Cib.Status.Nodes.Select(node => node.Name).FirstOrDefault(
            node => !replicas.Contains(node) && node != primary && database.HasFailedOn(node)) is { } failed)
        {
            return _call.Fail(
                ExitCode.Refused, $"{database.Id} has failed on {failed}, and restarting another replica could block commits. Repair the failed server first. Run 'ha why {database.Id}' for details.");
        }

        if (replicas.Append(primary).FirstOrDefault(
            node => MaintenanceRules.IsUnmanaged(database.Cib, database.Id, node)) is { } paused)
        {
            return _call.Fail(ExitCode.Refused, DatabaseCommands.Paused(database, paused));
        }

        if (replicas.TrueForAll(node => database.WhyNotPromotable(node) is not null))
        {
            return _call.Fail(
                ExitCode.Refused, $"A rolling restart needs a switchover, but {string.Join(", and ", replicas.Select(database.WhyNotPromotable))}. Nothing was restarted. Run 'ha why {database.Id}' for details.");
        }

        if (replicas is [var only])
        {
            _call.Note($"Warning: {only} is the only replica. By default, commits block while the database restarts on {only}, and again while it restarts on {primary}. "
                + "They continue only if you have set the resource parameter when_alone = go-on.");
        }

        if (parsed.GetValue(flags.DryRun))
        {
            _call.Note($"Would restart the database on one replica at a time ({string.Join(", ", replicas)}), then switch over to a replica and restart the database on the old primary {primary}.");
            return await SwitchOver(database, _call, cancel);
        }

        _primary = primary;
        foreach (var node in replicas)
        {
            code = code == ExitCode.Ok ? await Restart(database, node, Silent, cancel) : code;
        }

        if (code == ExitCode.Ok)
        {
            _call.Note($"Switching over from {primary}: the cluster demotes {database.Id} there and promotes one of the replicas.");
            code = await SwitchOver(database, Silent, cancel);
        }

        code = code == ExitCode.Ok ? await WaitUntil(now => now.Primary != primary && IsReady(now), "The switchover", cancel) : code;
        code = code == ExitCode.Ok ? await Restart(database, primary, _call, cancel) : code;
        return code == ExitCode.Ok ? await Conclude(cancel) : code;
    }

    private async Task<int> Conclude(CancellationToken cancel)
    {
        var (database, code) = await DatabaseCommands.Read(parsed, resource, cancel);
        var pending = database?.Servers().Where(server => server.RestartPending.Length > 0).ToList();
        if (pending is not null)
        {
            _call.Note(pending.Count == 0 ? "The rolling restart is complete."
                : $"All servers were restarted, but changed settings are still not in effect on {string.Join(", ", pending.Select(server => server.Node))}: "
                    + $"{pending[0].RestartPending}. This can happen after you lower max_connections or a similar limit, "
                + "because a PostgreSQL standby needs at least its primary's value. To lower such a limit, follow the steps in /usr/share/doc/ha/docs/postgresql.md.");
        }

        return code;
    }

    private Invocation Silent => _call with { Out = TextWriter.Null, Interactive = false };

    // Resources that follow the primary, such as its virtual IP, move with it.
    private Task<int> SwitchOver(DatabaseView database, Invocation call, CancellationToken cancel) => ChangeRun.Submit(
        parsed, flags, cancel, named: null, _ => null,
        (reason, now) => new CibChange.RequestMove(database.CloneId, null, reason, now), call);

    private async Task<int> Restart(DatabaseView database, string node, Invocation call, CancellationToken cancel)
    {
        _call.Note($"Restarting {node}.");
        var code = await ChangeRun.Submit(
            parsed, flags, cancel, named: null, _ => null,
            (reason, _) => new CibChange.SetAttribute(
                node, database.NameOf(DatabaseNames.Request), DatabaseNames.RestartRequest, IsPermanent: false, reason),
            call with { Interactive = false });
        return code != ExitCode.Ok ? code : await WaitUntil(
            now => IsReady(now) && now.Servers().Any(server => server.Node == node && server.LagSeconds is not null),
            $"The restart of the database on {node}", cancel, node);
    }

    // The state must hold for longer than a replica's monitor interval, because its last result may be out of date.
    private async Task<int> WaitUntil(
        Func<DatabaseView, bool> isDone, string what, CancellationToken cancel, string? restarted = null)
    {
        const int confirmations = 5;
        var time = TimeProvider.System;
        var (began, limit) = (time.GetTimestamp(), Arguments.Duration(parsed.GetValue(flags.Wait)) ?? s_stepTimeout);
        for (var seen = 0; seen < confirmations; await Task.Delay(s_pollInterval, time, cancel))
        {
            var (database, code) = await DatabaseCommands.Read(parsed, resource, cancel);
            if (database is null || time.GetElapsedTime(began) > limit)
            {
                return database is null ? code : _call.Fail(
                    ExitCode.TimedOut,
                    $"{what} did not complete within {limit.TotalSeconds:0} s, so the rolling restart was stopped. Run 'ha why {database.Id}' for details.");
            }

            if (restarted is not null && database.HasFailedOn(restarted, OperationName.Start)
                && !database.Servers().Any(server => server.Node == restarted && server.Role == "replica"))
            {
                return _call.Fail(
                    ExitCode.NotAchieved, $"The database server on {restarted} does not start, so the rolling restart was stopped. Run 'ha why {database.Id}' for details.");
            }

            // The remaining steps were planned for the earlier roles, and the cause of the failover is unknown.
            if (restarted is not null && database.Primary is { } successor && successor != _primary)
            {
                return _call.Fail(
                    ExitCode.NotAchieved, $"The primary of {database.Id} moved from {_primary} to {successor} during the restart on {restarted}, so the rolling restart was stopped. "
                        + "Run 'ha events' to find the cause, then repeat the command.");
            }

            seen = isDone(database) ? seen + 1 : 0;
            _primary = database.Primary ?? _primary;
        }

        return ExitCode.Ok;
    }
}
