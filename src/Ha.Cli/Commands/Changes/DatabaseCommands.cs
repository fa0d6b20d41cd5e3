using System.CommandLine;
using Ha.Api;
using Ha.Cli.Commands.Procedures;
using Ha.Databases;
using Ha.Health.Facts;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha db</c> commands for the built-in database agents. Each sets an option or a node attribute, which
/// the agents act on.</summary>
internal static class DatabaseCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("db", "Manage the servers of a PostgreSQL, MariaDB or Redis resource")
    {
        DatabaseProcedureCommands.Reclone(),
        Purge(),
        DatabaseProcedureCommands.Restart(),
        ScheduleCommand.Create(),
        AcceptLoss("accept-loss", "Accept data loss: promote the available server with the most recent data, even if it lacks committed transactions", null),
        AcceptLoss(
            "adopt", "Promote the database server on a given node with the data that it has now, for example after you restored a backup on that node",
            Arguments.Name("node", "The node whose database becomes the primary")),
        Mark(),
        SiteCommands.Promote(),
        SiteCommands.Demote(),
    });

    /// <summary>Reads the CIB and finds a database resource. Returns null and the exit code after printing an
    /// error.</summary>
    public static async Task<(DatabaseView? Database, int Code)> Read(
        ParseResult parsed, string resource, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        using var client = call.Connect();
        var (_, cib, error) = await client.ReadCib(cancel);
        return cib is null ? (null, call.Fail(error!))
            : DatabaseView.Find(cib, resource) is { } database ? (database, ExitCode.Ok)
            : (null, call.Fail(ExitCode.NoSuchObject, NameLookup.NotADatabase(cib, resource)));
    }

    private static Command Purge()
    {
        const string request = DatabaseNames.PurgeRequest;
        var (name, target, flags) = (Arguments.Name("resource", "The database resource"), Arguments.Name("node", "The node"), new ChangeFlags());
        var command = new Command(request, "Delete the old data that was kept on a node when its replica was rebuilt") { name, target };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var node = parsed.GetRequiredValue(target);
            var (database, code) = await Read(parsed, parsed.GetRequiredValue(name), cancel);
            if (database is null)
            {
                return code;
            }

            var call = CommandRoot.InvocationOf(parsed);
            if (NameLookup.UnknownNode(database.Cib, node) is null
                && database.Cib.Status.Find(node) is not { IsMember: true })
            {
                return call.Fail(ExitCode.Refused, $"{node} is not online.");
            }

            if (database.Published(node, DatabaseNames.Request) == DatabaseNames.RecloneRequest)
            {
                call.Note($"A rebuild of the replica on {node} ('ha db reclone') is still pending, and will keep a copy of the replica's current data. "
                    + "This command deletes only the old copies that earlier rebuilds kept. To delete the new copy too, run 'ha db purge' again after the rebuild.");
            }

            return await ChangeRun.Submit(
                parsed, flags, cancel, named: [database.CloneId], cib => NameLookup.UnknownNode(cib, node),
                (reason, _) => new CibChange.SetAttribute(node, database.NameOf(request), request, false, reason));
        });
        return command;
    }

    private static Command AcceptLoss(string verb, string description, Argument<string>? target)
    {
        var (name, flags) = (Arguments.Name("resource", "The database resource"), new ChangeFlags());
        var command = new Command(verb, description) { name };
        if (target is not null)
        {
            command.Add(target);
        }

        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, node) =
                (CommandRoot.InvocationOf(parsed), target is null ? null : parsed.GetRequiredValue(target));
            var (database, code) = await Read(parsed, parsed.GetRequiredValue(name), cancel);
            if (database is null)
            {
                return code;
            }

            if (database is { IsStandbySite: true, Record: null })
            {
                return call.Fail(ExitCode.Refused, $"This is a standby site of {database.Id}. To make it accept writes, run 'ha db promote-site {database.Id}'.");
            }

            if (database.Primary is not null || (database.Record is null && node is null))
            {
                return call.Fail(ExitCode.Refused, database.Primary is { } primary
                    ? $"{database.Id} has a primary on {primary}. 'ha db {verb}' is only for a database without a primary. "
                        + $"Before you replace the primary's data, for example with a backup, stop the database's clone with 'ha stop {database.CloneId}'."
                    : $"{database.Id} has never had a primary, so you must choose the first one. Run 'ha db adopt {database.Id} NODE' instead, which promotes the server on NODE with the data that it has now.");
            }

            // Refused promotions may have banned the candidates, so their failures are cleared as well.
            var accepted = new AcceptedLoss(database.Record?.Serial ?? 0, node);
            var isDryRun = parsed.GetValue(flags.DryRun);
            code = await ChangeRun.Submit(
                parsed, flags, cancel, named: null, cib => node is null ? null : NameLookup.UnknownNode(cib, node),
                (reason, _) => new CibChange.SetProperty(
                    database.NameOf(DatabaseNames.AcceptLoss), accepted.Text, reason),
                isDryRun ? call : call with { Out = TextWriter.Null, Interactive = false });
            if (isDryRun || code is not (ExitCode.Ok or ExitCode.TimedOut or ExitCode.NotAchieved))
            {
                return code;
            }

            call.Note($"The cluster is now allowed to promote {database.Id} on {node ?? "the node with the most advanced data"}, even if acknowledged transactions are missing there.");
            return await ChangeRun.Submit(
                parsed, flags, cancel, named: null, _ => null,
                (reason, _) => new CibChange.Cleanup(database.Id, null, reason));
        });
        return command;
    }

    private static Command Mark()
    {
        var target = Arguments.Name("node", "The node");
        var mark = new Argument<string>("mark") { Description = "What to exclude the node from: 'no-promote' for promotion, 'no-sync' for synchronous replication and promotion, or 'no-reads' for serving reads" };
        mark.AcceptKeywords("no-promote", "no-sync", "no-reads");
        var off = new Option<bool>("--off") { Description = "Remove the exclusion" };
        var flags = new ChangeFlags();
        var command = new Command("mark", "Exclude a node's databases from promotion, synchronous replication or serving reads") { target, mark, off };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, node) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(target));
            if (parsed.GetRequiredValue(mark) == "no-sync" && !parsed.GetValue(off) && !parsed.GetValue(flags.Yes))
            {
                using var client = call.Connect();
                var (_, cib, error) = await client.ReadCib(cancel);
                if (cib is null)
                {
                    return call.Fail(error!);
                }

                if (DatabaseView.All(cib).FirstOrDefault(one => one.NeedsSynchronous(node)) is { } database)
                {
                    return call.Fail(
                        ExitCode.Refused, $"If {node} is excluded from synchronous replication, {database.Id} would have too few synchronous replicas, which can block commits. To exclude the node anyway, add --yes.");
                }
            }

            return await ChangeRun.Submit(
                parsed, flags, cancel, named: null, cib => NameLookup.UnknownNode(cib, node),
                (reason, _) => new CibChange.SetAttribute(
                    node, $"db-{parsed.GetRequiredValue(mark)}", parsed.GetValue(off) ? null : "true", IsPermanent: true, reason));
        });
        return command;
    }
}
