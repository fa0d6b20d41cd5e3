using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.Api;
using Ha.Cli.Commands.Queries;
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
        var import = new Command("import", "Make a cluster file of another cluster's configuration") { ImportCib(), KeepalivedCommand.Import() };
        root.Add(new Command("config", "Configurations of other forms") { import, Export() });
    }

    private static Command ImportCib()
    {
        var file = new Argument<string>("file")
        {
            Description = "A CIB in XML, such as 'cibadmin --query' prints; - for the standard input",
        };
        var output = new Option<string?>("--out") { Description = "Write the cluster file here, for root alone" };
        var force = new Option<bool>("--force") { Description = "With --out: replace what is there" };
        var command = new Command("cib", "Of a Pacemaker CIB; says what it cannot carry over") { file, output, force };
        command.SetAction(parsed => Import(
            CommandRoot.InvocationOf(parsed), parsed.GetValue(file)!, parsed.GetValue(output), parsed.GetValue(force)));
        return command;
    }

    private static int Import(Invocation call, string path, string? output, bool isForced)
    {
        if (output is not null && File.Exists(output) && !isForced)
        {
            return call.Fail(ExitCode.Refused, $"{output} exists; add --force to replace it, or name another file");
        }

        var diagnostics = new DiagnosticList();
        var cib = ReadCib(call, path, diagnostics, out var code);
        if (cib is null || diagnostics.HasErrors)
        {
            call.Note(string.Join('\n', diagnostics.Items));
            return code != ExitCode.Ok ? code : call.Fail(ExitCode.BadData, $"{path}: nothing was written");
        }

        var result = CibImport.ToClusterFile(cib.Configuration, call.Root.Agents.Validation);
        var reply = new ImportReply
        {
            Text = result.Text,
            Notes = [.. diagnostics.Items.Concat(result.Notes).Select(note => note.ToString())],
            Problems = [.. result.Problems.Select(problem => problem.ToString())],
        };
        if (output is not null && !TryWrite(output, result.Text, out var error))
        {
            return call.Fail(ExitCode.Failed, $"{output} cannot be written: {error}");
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

        var target = output ?? "the cluster file";
        call.Note(reply.Problems.Length > 0
            ? string.Create(CultureInfo.InvariantCulture,
                $"{path}: {reply.Problems.Length} things in {target} must be mended before it can be applied")
            : reply.Notes.Length > 0
                ? string.Create(CultureInfo.InvariantCulture,
                    $"{path}: {reply.Notes.Length} notes; read them, then: ha check {output ?? "FILE"}")
                : $"{path}: all of it was carried over; next: ha check {output ?? "FILE"}");
    }

    private static Command Export()
    {
        var file = new Argument<string?>("file")
        {
            Description = "A cluster file; the running cluster's configuration and state where none is named",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var form = new Option<string>("--as")
        {
            Description = "The form: cib (Pacemaker's XML) or conf (a cluster file)",
            DefaultValueFactory = _ => "cib",
        };
        form.AcceptOnlyFromAmong("cib", "conf");
        var version = new Option<string>("--for")
        {
            Description = "With --as cib: the Pacemaker that shall read it, 3.0 or 2.1",
            DefaultValueFactory = _ => "3.0",
        };
        version.AcceptOnlyFromAmong("3.0", "2.1");
        var output = new Option<string?>("--out") { Description = "Write it here, for root alone" };
        var command = new Command("export", "The configuration in another form") { file, form, version, output };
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

            var dialect = parsed.GetValue(version) == "2.1" ? CibDialect.Pacemaker21 : CibDialect.AsWritten;
            var text = parsed.GetValue(form) == "conf"
                ? ClusterFileWriter.Write(cib.Configuration)
                : CibXmlWriter.Write(cib, dialect);
            if (parsed.GetValue(output) is { } target && !TryWrite(target, text, out var error))
            {
                return call.Fail(ExitCode.Failed, $"{target} cannot be written: {error}");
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

        call.Note(string.Join('\n', read.Diagnostics));
        return (null, call.Fail(ExitCode.BadConfiguration, $"{path} has errors; next: ha check {path}"));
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
            code = call.Fail(ExitCode.BadData, $"{path} cannot be read: {e.Message}");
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
