using Ha.Api.Replies;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.Api.Views;

/// <summary>What is wrong with a cluster file, for programs.</summary>
internal static class CheckView
{
    /// <summary>The view.</summary>
    public static CheckReply Of(string path, ClusterFile file) => Of(path, file.Diagnostics);

    /// <summary>The view of any diagnostics.</summary>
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
}
