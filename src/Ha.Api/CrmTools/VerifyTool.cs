using Ha.Api.Views;
using Ha.Hocon;
using Ha.InformationBase.Xml;
using Ha.InformationBase.Xml.Import;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates crm_verify: a CIB is valid if HaCluster would accept all of it.</summary>
internal static class VerifyTool
{
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("live-check", 'L', None), new("xml-file", 'x', Required), new("xml-pipe", 'p', None),
        new("xml-text", 'X', Required), new("verbose", 'V', None),
    ];

    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        var text = options.Has("live-check") ? CibUpdate.TextOf(context) : options["xml-text"]
            ?? context.InputTexts?.FirstOrDefault();
        if (text is null)
        {
            return new ToolOutcome.Fail(ExitCode.Usage, "Specify --live-check, --xml-file, --xml-pipe or --xml-text.");
        }

        var diagnostics = new DiagnosticList();
        var imported = CibXmlReader.Read(text, options["xml-file"] ?? "CIB", diagnostics) is { } cib
            ? CibImport.ToClusterFile(cib.Configuration, context.Agents().Validation) : null;
        List<Diagnostic> problems =
            [.. diagnostics.Items, .. imported?.Notes.Where(CibImport.IsLoss) ?? [], .. imported?.Problems ?? []];
        return problems.Count == 0 ? new ToolOutcome.Print("") : new ToolOutcome.Fail(
            ExitCode.BadConfiguration, $"Errors found during check: config not valid\n{string.Join('\n', problems.Select(CheckView.Line))}");
    }
}
