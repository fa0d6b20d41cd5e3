using System.Globalization;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Hocon;

namespace Ha.Cli.Text;

/// <summary>Prints the errors and warnings of a configuration file, each with its source line.</summary>
internal static class DiagnosticsText
{
    /// <summary>Prints diagnostics. In text mode, each is shown with its source line. The summary line (in JSON mode,
    /// the whole reply) is printed only if <paramref name="withSummary"/> is true.</summary>
    public static void Print(
        Invocation call, string path, IReadOnlyList<Diagnostic> diagnostics, bool withSummary, string next = "")
    {
        var reply = CheckView.Of(path, diagnostics);
        if (call.Json)
        {
            if (withSummary)
            {
                call.Print(reply, ReplyJson.Default.CheckReply, _ => "");
            }

            return;
        }

        var directory = Path.GetDirectoryName(Path.GetFullPath(path))!;
        var sources = diagnostics.Select(item => item.At.File).Distinct().ToDictionary(
            name => name,
            name => RegularFile.Read(Path.Combine(directory, name), HoconDocument.MaxBytes, out var file).Length == 0
                ? BomText.Of(file!.Bytes).Split('\n') : null);
        foreach (var item in diagnostics)
        {
            call.Error.WriteLine(sources[item.At.File] is { } lines
                ? CheckView.WithCode(item, item.Render(lines)) : CheckView.Line(item));
        }

        if (diagnostics.Count > 0)
        {
            call.Note($"Run 'ha help CODE' for an explanation, such as 'ha help {diagnostics[0].Code}'.");
        }

        if (withSummary)
        {
            call.Error.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{path}: {reply.Errors} error{(reply.Errors == 1 ? "" : "s")}, {reply.Warnings} warning{(reply.Warnings == 1 ? "" : "s")}.{(reply.Errors == 0 && next.Length > 0 ? $" {next}" : "")}"));
        }
    }
}
