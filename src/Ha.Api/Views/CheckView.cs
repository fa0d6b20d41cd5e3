using Ha.Api.Replies;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Api.Views;

/// <summary>Converts configuration diagnostics to a JSON reply, and prints them.</summary>
internal static class CheckView
{
    public static CheckReply Of(string path, ClusterFile file) => Of(path, file.Diagnostics);

    public static CheckReply Of(string path, IReadOnlyList<Diagnostic> diagnostics)
    {
        var errors = diagnostics.Count(item => item.Severity == Severity.Error);
        return new CheckReply
        {
            File = path,
            Errors = errors,
            Warnings = diagnostics.Count - errors,
            Diagnostics =
            [
                .. diagnostics.Select(item => new DiagnosticReply(
                    item.Severity == Severity.Error ? "error" : "warning", item.Code, item.At.File, item.At.Line,
                    item.At.Column, item.Message, item.Fix)),
            ],
        };
    }

    /// <summary>Returns a diagnostic as "severity code file:line:column: message; fix".</summary>
    public static string Line(Diagnostic diagnostic) => WithCode(diagnostic, diagnostic.ToString());

    public static string WithCode(Diagnostic diagnostic, string text) =>
        text.Insert(text.IndexOf(' ', StringComparison.Ordinal), $" {diagnostic.Code}");
}
