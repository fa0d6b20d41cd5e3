using System.Globalization;
using System.Text;
using Ha.Hocon;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Policy.Scheduling.CrmSimulate;

namespace Ha.Planner;

/// <summary>The ha-plan program: prints the same result as <c>ha simulate -S</c> for a Pacemaker CIB XML file. It is
/// compiled to native code and starts quickly, for scripts that plan often and for large clusters.</summary>
internal static class PlanCommand
{
    private const int Ok = 0;
    private const int Failed = 1;
    private const int Usage = 64;
    private const int BadData = 65;
    private const int BadConfiguration = 78;

    private const int FileBufferBytes = 64 * 1024;

    private const string Help = """
        usage: ha-plan CIB.XML [-R] [--at TIME] [--summary FILE] [--graph FILE] [--scores FILE] [--dot FILE]
          -R, --plan-only   Compute the plan without simulating its execution
          -t, --at TIME     Use TIME as the current time
          --summary FILE    Write the summary (as crm_simulate -S does) to FILE instead of standard output
          -G, --graph FILE  Write the transition graph to FILE as XML
          --scores FILE     Write the scores to FILE
          -D, --dot FILE    Write the transition graph to FILE in Graphviz DOT format
        For more options, or to read cluster.conf, use 'ha simulate'.
        """;

    public static int Run(string[] args, TextWriter output, TextWriter error)
    {
        if (args is ["-h" or "--help"])
        {
            output.WriteLine(Help);
            return Ok;
        }

        if (!TryOptions(args, out var options, out var parseError) || options.GetValueOrDefault("file") is not { } path)
        {
            error.WriteLine($"ha-plan: {(parseError.Length > 0 ? parseError : "Specify a CIB XML file.")}");
            error.WriteLine(Help);
            return Usage;
        }

        try
        {
            return Plan(path, options, output, error);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error.WriteLine($"ha-plan: {e.Message}");
            return Failed;
        }
    }

    private static int Plan(string path, Dictionary<string, string> options, TextWriter output, TextWriter error)
    {
        if (!File.Exists(path))
        {
            error.WriteLine($"ha-plan: {path} does not exist or is not a file.");
            return BadData;
        }

        var diagnostics = new DiagnosticList();
        using var file = File.OpenRead(path);
        HeapTuning.Reserve(file.Length);
        var cib = CibXmlReader.Read(file, path, diagnostics);
        foreach (var diagnostic in diagnostics.Items)
        {
            error.WriteLine(diagnostic.ToString());
        }

        if (cib is null)
        {
            return BadConfiguration;
        }

        var clock = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        if (SimulationTime.Of(cib, options.GetValueOrDefault("--at"), clock, out var remark) is not { } now)
        {
            error.WriteLine($"ha-plan: '{options["--at"]}' is not a valid time. Use a format such as 2024-02-29T10:30.");
            return Usage;
        }

        var result = PolicySimulation.Run(cib, new SimulationRequest
        {
            Now = now,
            TimeRemark = remark,
            WithExecution = !options.ContainsKey("--plan-only"),
            WithScores = options.ContainsKey("--scores"),
            WithDot = options.ContainsKey("--dot"),
            WithGraph = options.ContainsKey("--graph"),
            GraphTo = options.TryGetValue("--graph", out var graph) ? () => Writer(File.Create(graph, 0)) : null,
        });
        foreach (var (option, text) in new[] { ("--scores", result.Scores), ("--dot", result.Dot) })
        {
            if (options.TryGetValue(option, out var into))
            {
                File.WriteAllText(into, text);
            }
        }

        if (options.TryGetValue("--summary", out var summary))
        {
            File.WriteAllText(summary, result.Summary);
        }
        else
        {
            output.Write(result.Summary);
        }

        return Ok;
    }

    /// <summary>Returns a UTF-8 writer with a large buffer and no byte order mark.</summary>
    public static StreamWriter Writer(Stream to) => new(to, new UTF8Encoding(false), FileBufferBytes);

    private static bool TryOptions(string[] args, out Dictionary<string, string> options, out string parseError)
    {
        options = new Dictionary<string, string>(StringComparer.Ordinal);
        parseError = "";
        for (var index = 0; index < args.Length; index++)
        {
            var word = args[index] switch
            {
                "-R" => "--plan-only",
                "-t" => "--at",
                "-G" => "--graph",
                "-D" => "--dot",
                "-x" or "--cib" => "file",
                "-S" or "--simulate" => "--simulate",
                var other when !other.StartsWith('-') => "",
                var other => other,
            };
            switch (word)
            {
                case "--plan-only" or "--simulate":
                    options[word] = "";
                    break;
                case "--at" or "--graph" or "--dot" or "--scores" or "--summary" or "file" when index + 1 < args.Length:
                    options[word] = args[++index];
                    break;
                case "" when options.TryAdd("file", args[index]):
                    break;
                default:
                    parseError = string.Create(CultureInfo.InvariantCulture, $"Unexpected argument '{args[index]}'.");
                    return false;
            }
        }

        return true;
    }
}
