using System.CommandLine;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Config;

/// <summary>The <c>ha config show</c> command, which prints the configuration file that the cluster has
/// stored.</summary>
internal static class ShowCommand
{
    public static Command Create()
    {
        var revision = new Argument<long?>("revision")
        {
            Description = "The revision to show (default: the current one)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var output = new Option<string?>("--out") { Description = "Write the configuration to this file. An existing file that differs is kept as FILE.old1, FILE.old2 and so on" };
        var command = new Command("show", "Show the configuration file as it was applied, with its comments") { revision, output };
        command.SetAction((parsed, cancel) =>
            Show(CommandRoot.InvocationOf(parsed), parsed.GetValue(revision), parsed.GetValue(output), cancel));
        return command;
    }

    private static async Task<int> Show(Invocation call, long? revision, string? output, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (cib, error) = revision is { } number
            ? await HistoryCommands.Fetch(client, number, cancel)
            : await client.ReadCib(cancel) is var current ? (current.Cib, current.Error) : default;
        if (cib is null)
        {
            return call.Fail(error!);
        }

        if (cib.SourceText.Length == 0 && cib.Configuration.Resources.IsEmpty)
        {
            return call.Fail(ExitCode.NoSuchObject, "No configuration file has been applied yet. Run 'ha init' to create one.");
        }

        // The daemon withholds the text from users who may not see secrets.
        var text = cib.SourceText.Length > 0 ? cib.SourceText
            : ClusterFileWriter.Write(EditedConfiguration.WithoutState(cib.Configuration));
        if (cib.SourceText.Length == 0)
        {
            call.Note("The configuration is shown without its original comments and layout. If you have the admin role, the reason is that it was last changed with cibadmin, pcs or crm. "
                + "Other users never see the original file, and secrets are hidden from them.");
        }
        else if (!ConfigurationChange.IsSourceComplete(cib, call.Root.Agents))
        {
            call.Note("Warning: The output is not the whole configuration, but only the text of the main file that was given to 'ha apply'. "
                + "Other settings came from the conf.d directory next to that file, from included files or environment variables, or from cibadmin. Run 'ha config export --as conf' to see all settings.");
        }

        if (output is not null)
        {
            if (PrivateFile.WriteKeepingOld(output, text, out var old) is { Length: > 0 } why)
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {output}: {why}");
            }

            // 'ha apply' also reads the drop-ins, which may be older than this revision.
            var dropIns = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(output))!, "conf.d");
            if (Directory.Exists(dropIns) && Directory.EnumerateFiles(dropIns, "*.conf", new EnumerationOptions()).Any())
            {
                call.Note($"Warning: --out wrote only {output}. 'ha apply' also reads the files in {dropIns}, which may be out of date. Run 'ha diff' to check that those files agree with the cluster.");
            }
            else
            {
                OutdatedFile.Record(call, output, cib.Revision);
            }

            call.Note($"Wrote revision {cib.Revision} to {output}.{(old is null ? "" : $" The previous file is now {old}.")}");
        }

        call.PrintDocument(
            new ClusterFileReply { Revision = cib.Revision, Text = text }, ReplyJson.Default.ClusterFileReply,
            reply => output is null ? reply.Text : "");
        return ExitCode.Ok;
    }
}
