using System.Globalization;
using System.Text;
using Ha.Api.Replies;
using Ha.Hocon;

namespace Ha.Cli.Text;

/// <summary>Formats the output of <c>ha history</c> as text, with one line for each revision, newest first.</summary>
internal static class RevisionsText
{
    public static string Of(RevisionsReply reply)
    {
        if (reply.Revisions.Count == 0)
        {
            return "No configuration is known here.      ha apply FILE\n";
        }

        var who = Math.Max(3, reply.Revisions.Max(item => Shown(item.Who).Length));
        var from = Math.Max(4, reply.Revisions.Max(item => Shown(item.From).Length));
        var text = new StringBuilder();
        void Line(string revision, string at, string by, string on, string why) => text.Append(PlainText.Line(
            string.Create(CultureInfo.InvariantCulture, $"{revision,-6} {at,-20}  {by.PadRight(who)}  {on.PadRight(from)}  {why}")
                .TrimEnd())).Append('\n');
        Line("REV", "SINCE", "WHO", "FROM", "WHY");
        foreach (var item in reply.Revisions.Reverse())
        {
            Line(
                item.Revision.ToString(CultureInfo.InvariantCulture) + (item.Revision == reply.Current ? " *" : ""),
                $"{item.At[..10]} {item.At[11..19]}Z", Shown(item.Who), Shown(item.From), item.Why);
        }

        return text.Append("* current      ha history REV shows what it changed, ha rollback REV makes it current again\n").ToString();
    }

    private static string Shown(string text) => text.Length == 0 ? "-" : PlainText.Line(text);
}
