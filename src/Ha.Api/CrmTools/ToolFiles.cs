using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;

namespace Ha.Api.CrmTools;

/// <summary>Reads and writes the files of the emulated Pacemaker tools. These are the files named by options, and the
/// file named by the CIB_file environment variable, which a tool uses instead of the cluster. The daemon never opens
/// them, because they must be accessed with the caller's permissions.</summary>
internal static class ToolFiles
{
    private const string FileVariable = "CIB_file";
    private const long MaxBytes = 96 * 1024 * 1024;

    private static readonly string[] s_named = ["original", "original-string", "new", "new-string", "patch"];

    /// <summary>True if the command reads files or standard input of the caller.</summary>
    public static bool AreNeeded(string name, ToolOptions options) =>
        name == "crm_diff" || options.Has("xml-file") || options.Has("xml-pipe") || options.Has("save-output");

    /// <summary>Reads the command's input files.</summary>
    /// <returns>The inputs named by options, the context built from CIB_file (null if it is not set), and an error
    /// (null on success).</returns>
    public static (ValueList<string>? Given, ToolContext? File, ToolOutcome? Trouble) Read(
        string name, ToolOptions options)
    {
        try
        {
            ValueList<string>? given = AreNeeded(name, options)
                ? (name == "crm_diff" ? s_named : ["xml-file"]).Where(option => options[option] is not null)
                    .Select(option => option.EndsWith("-string", StringComparison.Ordinal)
                        ? options[option]! : TextOf(options[option]!))
                    .Concat(options.Has("xml-pipe") ? [TextOf("-")] : [])
                    .ToValueList()
                : null;
            return Environment.GetEnvironmentVariable(FileVariable) is not { Length: > 0 } path
                || name is "crm_diff" or "pacemakerd"
                ? (given, null, null)
                : ContextOf(given, path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return (null, null, new ToolOutcome.Fail(ExitCode.BadConfiguration, $"Couldn't read the input: {e.Message}"));
        }
    }

    /// <summary>Completes a tool that works on CIB_file instead of the cluster. A <see cref="ToolOutcome.Rewrite"/> is
    /// written to that file, and a <see cref="ToolOutcome.Change"/> becomes an error. Any other outcome is returned
    /// unchanged.</summary>
    public static ToolOutcome Write(ToolOutcome step)
    {
        switch (step)
        {
            case ToolOutcome.Rewrite rewrite:
                try
                {
                    File.WriteAllText(Environment.GetEnvironmentVariable(FileVariable)!, rewrite.Text);
                    return new ToolOutcome.Print("");
                }
                catch (Exception e) when (e is IOException or UnauthorizedAccessException)
                {
                    return new ToolOutcome.Fail(ExitCode.Failed, $"Cannot write the CIB file (set by the environment variable {FileVariable}): {e.Message}");
                }

            case not (ToolOutcome.Print or ToolOutcome.Fail):
                return new ToolOutcome.Fail(
                    ExitCode.Unknown, $"The environment variable {FileVariable} is set, and only cibadmin can modify a CIB file. Unset {FileVariable} to change the live cluster.");
            default:
                return step;
        }
    }

    private static (ValueList<string>? Given, ToolContext? File, ToolOutcome? Trouble) ContextOf(
        ValueList<string>? given, string path)
    {
        var text = TextOf(path);
        var diagnostics = new DiagnosticList();
        if (CibXmlReader.Read(text, path, diagnostics) is not { } cib)
        {
            return (null, null, new ToolOutcome.Fail(
                ExitCode.BadConfiguration, $"{FileVariable}: {string.Join("; ", diagnostics.Items.Select(one => one.Message))}"));
        }

        var self = cib.FindCoordinator()?.Name ?? (cib.Configuration.Nodes.IsEmpty ? "" : cib.Configuration.Nodes[0].Name);
        var context = new ToolContext(
            cib, self, cib.Status.HasQuorum ?? false, Environment.GetEnvironmentVariable("OCF_RESOURCE_INSTANCE"))
        {
            FileText = text,
        };
        return (given, context, null);
    }

    private static string TextOf(string path)
    {
        if (path.Length == 0 || path.Contains('\0', StringComparison.Ordinal))
        {
            throw new IOException($"'{UserText.Printable(path)}' is not a valid file path");
        }

        using var stream = path == "-" ? Console.OpenStandardInput() : File.OpenRead(path);
        return BomText.Of(ClusterFileInput.ReadBounded(stream, path, MaxBytes));
    }
}
