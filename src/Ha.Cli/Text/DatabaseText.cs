using Ha.Health.Facts;
using Ha.Hocon;

namespace Ha.Cli.Text;

/// <summary>Formats the table of database servers in <c>ha status</c>.</summary>
internal static class DatabaseText
{
    public static string Of(IReadOnlyList<DatabaseReply> servers)
    {
        var table = new TextTable(new(22), new(13, Gap: 1), new(7, IsNumber: true));
        table.Add("DATABASES", "role", "lag", "note");
        foreach (var server in servers)
        {
            table.Add(
                $"  {server.Resource} on {server.Node}", server.Synchronous ? "sync replica" : server.Role,
                server.LagSeconds is { } lag ? $"{lag} s" : "-", NoteOf(server));
        }

        return servers.Count == 0 ? "" : $"\n{table}";
    }

    private static string NoteOf(DatabaseReply server) => PlainText.Line(string.Join("; ", new[]
    {
        server.Progress ?? "",
        server.Upstream is { } upstream ? $"standby site of {upstream}" : "",
        server.NotReady is { } why ? $"not ready for a switchover: {why.Split(". ")[0]}" : "",
        server is { Role: "replica", LagSeconds: null } ? "not replicating" : "",
        server is { Role: "replica", Readable: false } ? "not serving reads (usually because it lags or is marked no-reads)" : "",
        server.Marks is { } marks ? $"marked {string.Join(", ", marks)}" : "",
        server.Request is { } request ? $"{request} requested" : "",
        server.RestartPending.Length > 0 ? $"restart pending ({server.RestartPending})" : "",
        server.Kept.Count > 0 ? $"old data from before this server was rebuilt from the primary is kept in {string.Join(", ", server.Kept)}" : "",
    }.Where(note => note.Length > 0)));
}
