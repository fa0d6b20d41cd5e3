using System.Globalization;
using System.Text;
using Ha.Api;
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
            return "This node has no stored revision of the configuration. Run 'ha apply' to create one.\n";
        }

        var who = Math.Max(4, reply.Revisions.Max(item => UserOf(item).Length));
        var from = Math.Max(4, reply.Revisions.Max(item => Shown(item.From).Length));
        var text = new StringBuilder();
        void Line(string revision, string at, string by, string on, string why) => text.Append(PlainText.Line(
            string.Create(CultureInfo.InvariantCulture, $"{revision,-6} {at,-20}  {by.PadRight(who)}  {on.PadRight(from)}  {why}")
                .TrimEnd())).Append('\n');
        Line("REV", "APPLIED", "USER", "NODE", "REASON");
        foreach (var item in reply.Revisions.Reverse())
        {
            Line(
                item.Revision.ToString(CultureInfo.InvariantCulture) + (item.Revision == reply.Current ? " *" : ""),
                $"{item.At[..10]} {item.At[11..19]}Z", UserOf(item), Shown(item.From), item.Why);
        }

        return text.Append("* is the current revision. Run 'ha history REV' to see what a revision changed, or 'ha rollback REV' to restore it.\n").ToString();
    }

    private static string UserOf(RevisionReply item) => Shown(new Author(item.Who, item.Login).Text);

    private static string Shown(string text) => text.Length == 0 ? "-" : PlainText.Line(text);
}
