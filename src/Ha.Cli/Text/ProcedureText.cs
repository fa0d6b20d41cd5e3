using Ha.Api.Replies;

namespace Ha.Cli.Text;

/// <summary>Formats the table of procedures in <c>ha procedures list</c> and <c>ha status</c>.</summary>
internal static class ProcedureText
{
    public static string Of(ProceduresReply reply) =>
        (reply.Quorate ? "" : "This node has no quorum, so the list may be out of date.\n")
        + (reply.Procedures.Count == 0 ? "No procedure is running or has ended recently.\n" : Table(reply.Procedures));

    public static string Table(IEnumerable<ProcedureReply> procedures)
    {
        var table = new TextTable(new(22), new(9), new(9), new(8));
        table.Add("PROCEDURES", "state", "since UTC", "user", "step");
        foreach (var one in procedures)
        {
            table.Add($"  {one.Key}", one.State, one.Since?[11..19] ?? "", one.StartedBy, one.Text);
        }

        return table.ToString();
    }
}
