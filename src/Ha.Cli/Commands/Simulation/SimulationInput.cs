using Ha.Api;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.Commands.Simulation;

/// <summary>What a simulation starts from: a CIB in Pacemaker's XML, or a cluster file. Of a cluster file all nodes
/// count as joined, with nothing known of what runs there: its first start.</summary>
internal sealed record SimulationInput(Cib Cib, IReadOnlyList<Diagnostic> Diagnostics)
{
    private const int MostPipedBytes = 256 << 20;

    /// <summary>Reads either, told apart by the first character.</summary>
    /// <param name="path">The file.</param>
    /// <param name="allow">Environment variables that a cluster file may use.</param>
    /// <param name="diagnostics">Takes what is wrong with it.</param>
    /// <param name="error">Why it cannot be read at all; empty otherwise.</param>
    public static SimulationInput? Read(
        string path, string[]? allow, AgentCatalog agents, DiagnosticList diagnostics, out string error)
    {
        error = "";
        try
        {
            using var file = File.OpenRead(path);
            // What comes from another program can be read once.
            using Stream stream = file.CanSeek
                ? file : new MemoryStream(ClusterFileInput.Bounded(file, path, MostPipedBytes));
            if (!IsXml(stream))
            {
                if (!file.CanSeek)
                {
                    error = $"{path} is no regular file, and a cluster file may include others beside it: save it first";
                    return null;
                }

                return OfClusterFile(path, allow, agents, diagnostics, out error);
            }

            var cib = CibXmlReader.Read(stream, path, diagnostics);
            return cib is null ? null : new SimulationInput(cib, diagnostics.Items);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = $"{path} cannot be read: {e.Message}";
            return null;
        }
    }

    /// <summary>Reads either and the time that counts; says what is wrong where that fails.</summary>
    /// <param name="call">Where errors are told.</param>
    /// <param name="path">The file.</param>
    /// <param name="allow">Environment variables that a cluster file may use.</param>
    /// <param name="at">The time that somebody named; null for the file's own, or the clock.</param>
    /// <param name="start">What was read.</param>
    /// <returns>0, or the exit code.</returns>
    public static int Start(Invocation call, string path, string[]? allow, string? at, out SimulationStart? start)
    {
        start = null;
        var diagnostics = new DiagnosticList();
        var input = Read(path, allow, call.Root.Agents, diagnostics, out var error);
        if (input is null)
        {
            foreach (var diagnostic in diagnostics.Items)
            {
                call.Error.WriteLine(diagnostic.ToString());
            }

            return error.Length > 0 ? call.Fail(ExitCode.BadData, error) : ExitCode.BadConfiguration;
        }

        var clock = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        if (SimulationTime.Of(input.Cib, at, clock, out var remark) is not { } now)
        {
            return call.Fail(ExitCode.Usage, $"'{at}' is no time; write one such as 2024-02-29T10:30");
        }

        start = new SimulationStart(input.Cib, now, remark) { Diagnostics = diagnostics.Items };
        return ExitCode.Ok;
    }

    private static bool IsXml(Stream stream)
    {
        int next;
        do
        {
            next = stream.ReadByte();
        }
        while (next is ' ' or '\n' or '\r' or '\t' or 0xEF or 0xBB or 0xBF);

        stream.Position = 0;
        return next == '<';
    }

    private static SimulationInput? OfClusterFile(
        string path, string[]? allow, AgentCatalog agents, DiagnosticList diagnostics, out string error)
    {
        error = "";
        if (ClusterFileInput.Read(path, allow, agents).File is not { } file)
        {
            error = $"{path} cannot be read";
            return null;
        }

        if (file.HasErrors || file.Configuration is not { } configuration)
        {
            foreach (var item in file.Diagnostics.Where(item => item.Severity == Severity.Error))
            {
                diagnostics.Error(item.Code, item.At, item.Message, item.Fix);
            }

            return null;
        }

        var nodes = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => new NodeState
        {
            Name = node.Name,
            Id = node.Id,
            IsMember = true,
            IsProcessUp = true,
            Join = "member",
            Expected = "member",
        }).ToValueList();
        var cib = Cib.Empty with
        {
            Configuration = configuration,
            Status = Status.Empty with
            {
                Nodes = nodes,
                HasQuorum = true,
                CoordinatorId = nodes.Count > 0 ? nodes[0].Id : null,
            },
        };
        return new SimulationInput(cib, file.Diagnostics);
    }
}

/// <summary>What is simulated.</summary>
/// <param name="Cib">All that is known and wanted.</param>
/// <param name="Now">Seconds since 1970 that count as now.</param>
/// <param name="Remark">Where that time comes from; empty for the clock.</param>
internal sealed record SimulationStart(Cib Cib, long Now, string Remark)
{
    /// <summary>What is doubtful in the file, and was read all the same.</summary>
    public IReadOnlyList<Diagnostic> Diagnostics { get; init; } = [];
}
