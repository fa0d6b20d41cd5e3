using System.Text.Json.Nodes;

namespace Ha.Lab.Tests;

/// <summary>Replays released/script.txt, and compares exit codes, JSON and effects with what each release
/// did.</summary>
/// <remarks>To record a release, run its row with that build in HA_PROGRAM and with HA_WRITE_SCRIPTS=1.</remarks>
[Requires(Need.Lab, Need.Corosync), Trait("Tier", "full/lab")]
public sealed class ReleasedScriptTests : IDisposable
{
    private const string More = """

        resources.state { agent = "ocf:pacemaker:Stateful", op.monitor.interval = 10s }
        clones.states { of = state, meta.promotable = true }
        constraints.location { first { rsc = www, node = n1, score = 20 }, second { rsc = www, node = n2, score = 10 } }
        templates.spare { agent = "ocf:lab:web", params.password = "secret://used" }
        """;

    private const string Database = """

        resources.db { agent = "ha:redis", params.accept_loss = true, meta.migration-threshold = 3 }
        resources.db.op { monitor.interval = 2s, primary { name = monitor, interval = 1s, role = Promoted } }
        clones.dbs { of = db, meta.promotable = true }
        """;

    // The values of other fields are text for humans, or depend on timing.
    private static readonly string[] s_stableFields =
        ["schema", "outcome", "code", "state", "settled", "changed", "quorate", "revision", "nodesOnline", "cluster"];

    private static readonly string s_scripts = $"{Repository.Root}/tests/Ha.Lab.Tests/released";

    private readonly string _directory = Directory.CreateTempSubdirectory("ha-script-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("156496b", Engine.Embedded)]
    public void A_script_for_a_release_keeps_working(string release, Engine engine)
    {
        var example = File.ReadAllText($"{Repository.Root}/deploy/lab/web.conf");
        File.WriteAllText($"{_directory}/cluster.conf", example + More);
        File.WriteAllText($"{_directory}/database.conf", example + Database);
        using var lab = Lab.Up(3, engine);
        var path = $"{s_scripts}/{release}.txt";
        if (Environment.GetEnvironmentVariable("HA_WRITE_SCRIPTS") == "1")
        {
            File.WriteAllLines(
                path,
                from line in File.ReadLines($"{s_scripts}/script.txt").Where(line => line[0] != '#')
                let facts = Run(lab, line).Facts
                where facts[0] != "exit=64"
                select $"{line}\n    {string.Join(' ', facts)}");
            return;
        }

        var differences = File.ReadLines(path).Chunk(2).SelectMany(step => Replay(lab, step[0], step[1]))
            .ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static IEnumerable<string> FieldsOf(JsonNode? node, string path) => node switch
    {
        JsonObject fields => fields.SelectMany(field => FieldsOf(field.Value, $"{path}.{field.Key}")),
        JsonArray items => items.SelectMany(item => FieldsOf(item, $"{path}[]")).Prepend(path),
        _ => [s_stableFields.Contains(path[1..]) ? $"{path}={node}".Replace(' ', '_') : path],
    };

    private IEnumerable<string> Replay(Lab lab, string line, string recorded)
    {
        var (facts, output) = Run(lab, line);
        var (expected, warning) = (recorded.Trim().Split(' '), line.Split("  # prints: ").ElementAtOrDefault(1));
        if (expected.Except(facts).ToList() is [_, ..] missing)
        {
            yield return $"{line}: lacks {string.Join(' ', missing)}, and has {string.Join(' ', facts.Except(expected))}\n{output}";
        }

        if (warning is not null && !output.Contains(warning, StringComparison.Ordinal))
        {
            yield return $"{line}: does not warn\n{output}";
        }
    }

    private (List<string> Facts, string Output) Run(Lab lab, string line)
    {
        var (code, errors) = lab.On(
            line[0] - '0', "sh", "-c",
            $"cd {_directory}; ha() {{ \"$0\" --json \"$@\" > reply; }}; exec < /dev/null; {line[2..]}", Repository.LabProgram);
        var reply = File.ReadAllText($"{_directory}/reply");
        lab.Until("an idle cluster", () => Enumerable.Range(1, 3)
            .All(host => lab.Status(host)?.GetProperty("transition").GetString() == "settled"));
        var status = lab.Status(1)!.Value;
        return (
        [
            $"exit={code}", $"@address={string.Concat(lab.HaveAddress())}",
            $"@server={string.Concat(Enumerable.Range(1, 3).Where(lab.HasServer))}",
            $"@nodes={string.Join(',', status.GetProperty("nodes").EnumerateArray().Select(node => node.GetProperty("state")))}",
            $"@revision={status.GetProperty("revision")}", $"@fenced={lab.PowerActs()}",
            .. reply.StartsWith('{') ? FieldsOf(JsonNode.Parse(reply), "").Distinct() : [],
        ], reply + errors);
    }
}
