using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Cli.Commands.Changes;

/// <summary>The <c>ha records</c> commands, which show and repair internal state.</summary>
internal static class RecordCommands
{
    public static void AddTo(RootCommand root) => root.Add(new Command("records", "Show or repair the internal state that ha keeps in the CIB")
    {
        List(),
        Change("set", "Replace a cluster-wide record", new Argument<string>("value") { Description = "The new value" }),
        Change("remove", "Remove a cluster-wide record", null),
    });

    private static Command List()
    {
        var command = new Command("list", "List the records with their owners and lifetimes");
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            using var client = call.Connect();
            var (_, cib, error) = await client.ReadCib(cancel);
            if (cib is null)
            {
                return call.Fail(error!);
            }

            var records = RecordRegistry.Of(cib).Select(one => new RecordReply(
                one.Name, one.Node, one.Value, one.Kind.Owner, one.Kind.Lifetime, one.Kind.IsReadable(one.Value)));
            call.Print(
                new RecordsReply([.. records]), ReplyJson.Default.RecordsReply,
                reply => string.Concat(reply.Records.Select(TextOf)));
            return ExitCode.Ok;
        });
        return command;
    }

    private static string TextOf(RecordReply one) =>
        $"{PlainText.Line(one.Name)}{(one.Node.Length > 0 ? $" on {one.Node}" : "")}  ({one.Owner}; {one.Lifetime}){(one.Readable ? "" : "  UNREADABLE")}\n"
        + $"  {PlainText.Line(one.Value)}\n";

    private static Command Change(string verb, string description, Argument<string>? value)
    {
        var name = new Argument<string>("record") { Description = "The record's name, as 'ha records list' shows it" };
        var flags = new ChangeFlags();
        var command = value is null
            ? new Command(verb, description) { name } : new Command(verb, description) { name, value };
        flags.AddTo(command);
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, option) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(name));
            var (text, seen) = (value is null ? null : parsed.GetRequiredValue(value), "");
            if (Refusal(option, text, parsed.GetValue(flags.Yes) || parsed.GetValue(flags.DryRun)) is { } refusal)
            {
                return call.Fail(refusal.Code, refusal.Text);
            }

            return await ChangeRun.Submit(
                parsed, flags, cancel, named: null,
                cib => (seen = cib.Configuration.Property(option) ?? "").Length == 0 && text is null
                    ? $"The record {option} does not exist. Run 'ha records list' to see the records." : null,
                (reason, _) => new CibChange.SetProperty(option, text, $"{reason} (it was '{seen}')".TrimStart(), seen));
        });
        return command;
    }

    private static (int Code, string Text)? Refusal(string option, string? text, bool isConfirmed)
    {
        if (RecordRegistry.Find(RecordScope.Cluster, option) is not { } kind)
        {
            return (ExitCode.NoSuchObject, $"'{NameChecks.ForDisplay(option)}' is not a cluster-wide record. To renew the records of a node, restart ha on that node.");
        }

        if (option == MemberList.Option || (option == FeatureLevels.Option && text is not null))
        {
            return (ExitCode.Refused, $"{option} follows the cluster's members, and cannot be changed in this way. Use 'ha node add' and 'ha node remove'.");
        }

        if (WebRecords.HoldsTokens(option))
        {
            return (ExitCode.Refused, $"Nothing was changed, because the nodes would restore {option} from their files. Use 'ha token add' and 'ha token remove'.");
        }

        if (text is not null && !kind.IsReadable(text))
        {
            return (ExitCode.BadData, $"Nothing was changed, because {kind.Owner} could not read this value. 'ha events --json' has the earlier values of a database's records.");
        }

        return isConfirmed ? null
            : (ExitCode.Refused, $"Nothing was changed. {option} belongs to {kind.Owner}, and a wrong or missing record can lose data. To proceed, add --yes.");
    }
}
