using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Api;
using Ha.Api.Views;
using Ha.Cli.Commands.Queries;
using Ha.Health.Records;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Config;

/// <summary>The <c>ha config import</c> and <c>ha config export</c> commands, which convert between configuration files
/// and other formats such as Pacemaker's CIB XML.</summary>
internal static class ConfigCommands
{
    private const string StandardInput = "-";

    public static void AddTo(RootCommand root)
    {
        var import = new Command("import", "Convert a Pacemaker or keepalived configuration") { ImportCib(), KeepalivedCommand.Import() };
        root.Add(new Command("config", "Show, import or export the configuration") { ShowCommand.Create(), import, Export() });
    }

    private static Command ImportCib()
    {
        var file = new Argument<string>("file")
        {
            Description = "The XML output of 'cibadmin --query', or - for standard input",
        };
        var output = new Option<string?>("--out") { Description = "Write the result to this file, readable only by its owner" };
        var force = new Option<bool>("--force") { Description = "Overwrite the --out file if it exists" };
        var command = new Command("cib", "Convert a Pacemaker CIB to cluster.conf, and report what cannot be converted") { file, output, force };
        command.SetAction(parsed => Import(
            CommandRoot.InvocationOf(parsed), parsed.GetValue(file)!, parsed.GetValue(output), parsed.GetValue(force)));
        return command;
    }

    private static int Import(Invocation call, string path, string? output, bool isForced)
    {
        if (output is not null && File.Exists(output) && !isForced)
        {
            return call.Fail(ExitCode.Refused, $"{output} already exists. Add --force to overwrite it, or choose another file.");
        }

        var diagnostics = new DiagnosticList();
        var cib = ReadCib(call, path, diagnostics, out var code);
        if (cib is null || diagnostics.HasErrors)
        {
            call.Note(string.Join('\n', diagnostics.Items.Select(CheckView.Line)));
            return code != ExitCode.Ok ? code : call.Fail(ExitCode.BadData, $"{(path == "-" ? "The CIB from standard input" : path)} has errors. Nothing was written.");
        }

        var state = ImportedState.Of(cib);
        var result = CibImport.ToClusterFile(state.Configuration, call.Root.Agents.Validation);
        var reply = new ImportReply
        {
            Text = result.Text,
            Notes = [.. diagnostics.Items.Concat(result.Notes).Concat(StateNotes.Of(state))
                .Select(CheckView.Line)],
            Problems = [.. result.Problems.Select(CheckView.Line)],
        };
        if (output is not null && !TryWrite(output, result.Text, out var error))
        {
            return call.Fail(ExitCode.Failed, $"Cannot write {output}: {error}");
        }

        call.PrintDocument(reply, ConfigJson.Default.ImportReply, item => output is null ? item.Text : "");
        if (!call.Json)
        {
            PrintImportNotes(call, path, output, reply);
        }

        return reply.Problems.Length > 0 ? ExitCode.BadConfiguration : ExitCode.Ok;
    }

    private static void PrintImportNotes(Invocation call, string path, string? output, ImportReply reply)
    {
        foreach (var line in reply.Notes.Concat(reply.Problems))
        {
            call.Note(line);
        }

        var target = output ?? "the result";
        var source = path == "-" ? "the CIB from standard input" : path;
        var check = output is null ? "save the output to a file and run 'ha check' on that file" : $"run 'ha check {output}'";
        call.Note(reply.Problems.Length > 0
            ? string.Create(CultureInfo.InvariantCulture,
                $"Converted {source}. Before you apply {target}, edit it to fix the errors listed above ({reply.Problems.Length} in total).")
            : reply.Notes.Length > 0
                ? string.Create(CultureInfo.InvariantCulture,
                    $"Converted {source}. Read the messages above ({reply.Notes.Length} in total), then {check}.")
                : $"Converted all of {source} to the cluster.conf format. Next, {check}.");
    }

    private static Command Export()
    {
        var file = new Argument<string?>("file")
        {
            Description = "The configuration file to read and convert (default: the running cluster's configuration and status)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var form = new Option<string>("--as")
        {
            Description = "Choose the format: 'conf' for cluster.conf without comments, or 'cib' for Pacemaker XML",
            DefaultValueFactory = _ => "cib",
        };
        form.HelpName = "FORMAT";
        form.AcceptKeywords("cib", "conf");
        var version = new Option<string>("--for")
        {
            Description = "Write the XML for this Pacemaker version: 3.0 or 2.1",
            DefaultValueFactory = _ => "3.0",
        };
        version.HelpName = "VERSION";
        version.AcceptKeywords("3.0", "2.1");
        var output = new Option<string?>("--out") { Description = "Write the result to this file, readable only by its owner" };
        var command = new Command("export", "Export the configuration as Pacemaker XML or as a single cluster.conf") { file, form, version, output };
        command.SetAction(async (parsed, cancel) =>
        {
            var call = CommandRoot.InvocationOf(parsed);
            var (cib, code) = parsed.GetValue(file) is { } path
                ? ReadFile(call, path)
                : await ReadNode(call, cancel);
            if (cib is null)
            {
                return code;
            }

            var dialect = parsed.GetValue(version) == "2.1" ? CibDialect.Pacemaker21 : CibDialect.Pacemaker3;
            var text = parsed.GetValue(form) == "conf"
                ? ClusterFileWriter.Write(cib.Configuration)
                : CibXmlWriter.Write(RecordRegistry.ForExport(PacemakerView.Of(cib)), dialect);
            if (parsed.GetValue(output) is { } target && !TryWrite(target, text, out var error))
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {target}: {error}");
            }

            call.PrintDocument(new ExportReply { Text = text }, ConfigJson.Default.ExportReply,
                reply => parsed.GetValue(output) is null ? reply.Text : "");
            return ExitCode.Ok;
        });
        return command;
    }

    private static async Task<(Cib? Cib, int Code)> ReadNode(Invocation call, CancellationToken cancel)
    {
        using var client = call.Connect();
        var (_, cib, error) = await client.ReadCib(cancel);
        return cib is null ? (null, call.Fail(error!)) : (cib, ExitCode.Ok);
    }

    private static (Cib? Cib, int Code) ReadFile(Invocation call, string path)
    {
        var (bytes, error) = ClusterFileInput.ReadBytes(path);
        if (bytes is null)
        {
            return (null, call.Fail(ExitCode.BadData, error));
        }

        var full = Path.GetFullPath(path);
        var includes = new DirectoryHoconFiles(Path.GetDirectoryName(full)!);
        var read = ClusterFileReader.Read(
            [(Path.GetFileName(full), bytes)], includes, agents: call.Root.Agents.Validation);
        if (read.Configuration is { } configuration)
        {
            return (Cib.Empty with { Configuration = configuration }, ExitCode.Ok);
        }

        call.Note(string.Join('\n', read.Diagnostics.Select(CheckView.Line)));
        return (null, call.Fail(ExitCode.BadConfiguration, $"{path} has errors. Run 'ha check {path}' for details."));
    }

    private static Cib? ReadCib(Invocation call, string path, DiagnosticList diagnostics, out int code)
    {
        code = ExitCode.Ok;
        try
        {
            using var stream = path == StandardInput ? Console.OpenStandardInput() : File.OpenRead(path);
            return CibXmlReader.Read(stream, path == StandardInput ? "standard input" : path, diagnostics);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            code = call.Fail(ExitCode.BadData, $"Cannot read {path}: {e.Message}");
            return null;
        }
    }

    // The file is readable by its owner only, because it may contain secrets.
    internal static bool TryWrite(string path, string text, out string error)
    {
        error = PrivateFile.Write(path, text);
        return error.Length == 0;
    }
}

/// <summary>The result of importing a configuration. Schema ha/import/1.</summary>
internal sealed record ImportReply
{
    public string Schema { get; init; } = "ha/import/1";

    /// <summary>The generated configuration file.</summary>
    public required string Text { get; init; }

    /// <summary>Settings that could not be imported or were converted to another form.</summary>
    public required string[] Notes { get; init; }

    /// <summary>Errors that must be fixed before the file can be applied.</summary>
    public required string[] Problems { get; init; }
}

/// <summary>The result of exporting a configuration. Schema ha/export/1.</summary>
internal sealed record ExportReply
{
    public string Schema { get; init; } = "ha/export/1";

    /// <summary>The configuration in the requested format.</summary>
    public required string Text { get; init; }
}

/// <summary>Source-generated JSON serializers for the import, export and report replies.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, WriteIndented = true)]
[JsonSerializable(typeof(ImportReply))]
[JsonSerializable(typeof(ExportReply))]
[JsonSerializable(typeof(ReportReply))]
internal sealed partial class ConfigJson : JsonSerializerContext;
