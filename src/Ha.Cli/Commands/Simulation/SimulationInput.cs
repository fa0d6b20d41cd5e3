using Ha.Api;
using Ha.Api.Views;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.Commands.Simulation;

/// <summary>The initial state of a simulation, read from Pacemaker CIB XML or a configuration file. A configuration
/// file has no status, so the cluster is assumed to have just started: all nodes have joined and no resource has been
/// probed.</summary>
internal sealed record SimulationInput(Cib Cib, IReadOnlyList<Diagnostic> Diagnostics)
{
    private const int MaxPipedBytes = 256 << 20;

    /// <summary>True for a configuration file that names no node.</summary>
    public bool IsWithoutNodes { get; private init; }

    /// <summary>Reads a file. One without a nodes section describes the cluster that this host belongs to.</summary>
    public static SimulationInput? Read(
        Invocation call, string path, string[]? allow, DiagnosticList diagnostics, out string error)
    {
        var input = Read(path, allow, call.Root.Agents, diagnostics, out error);
        if (input is not { IsWithoutNodes: true } || !File.Exists(call.Socket))
        {
            return input;
        }

        using var client = call.Connect();
        var (_, cluster, _) = client.ReadCib(CancellationToken.None).GetAwaiter().GetResult();
        return cluster is null ? input : Read(
            path, allow, call.Root.Agents, diagnostics, out error, ClusterNodes.OfConfigured(cluster.Configuration));
    }

    /// <summary>Reads a CIB in XML or a configuration file. A file whose first non-blank character is "&lt;" is treated
    /// as XML. Returns null on failure.</summary>
    /// <param name="path">The file.</param>
    /// <param name="allow">The environment variables that a configuration file may use.</param>
    /// <param name="diagnostics">Receives the errors in the file's content.</param>
    /// <param name="error">The error if the file cannot be read at all; otherwise empty.</param>
    /// <param name="cluster">The running cluster, whose nodes complete a configuration file; null for none.</param>
    public static SimulationInput? Read(
        string path, string[]? allow, AgentCatalog agents, DiagnosticList diagnostics, out string error,
        ClusterNodes? cluster = null)
    {
        error = "";
        try
        {
            using var file = File.OpenRead(path);
            // A pipe can be read only once, so buffer it for format detection.
            using Stream stream = file.CanSeek
                ? file : new MemoryStream(ClusterFileInput.ReadBounded(file, path, MaxPipedBytes));
            if (!IsXml(stream))
            {
                if (!file.CanSeek)
                {
                    error = $"{path} is not a regular file. Only a Pacemaker CIB in XML can be read from a pipe, and this input is not XML. Save it to a file first.";
                    return null;
                }

                return OfClusterFile(path, allow, agents, diagnostics, out error, cluster);
            }

            var cib = CibXmlReader.Read(stream, path, diagnostics);
            return cib is null ? null : new SimulationInput(cib, diagnostics.Items);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            error = ClusterFileInput.NotFound(path);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            error = $"Cannot read {path}: {e.Message}";
            return null;
        }
    }

    /// <summary>Reads the input file and determines the simulated time, printing any errors.</summary>
    /// <param name="call">Receives the errors.</param>
    /// <param name="path">The file.</param>
    /// <param name="allow">The environment variables that a configuration file may use.</param>
    /// <param name="at">The time given by the user; null for the time recorded in the file or, failing that, the
    /// current time.</param>
    /// <param name="start">The result; null on failure.</param>
    /// <returns>The exit code; 0 on success.</returns>
    public static int Start(Invocation call, string path, string[]? allow, string? at, out SimulationStart? start)
    {
        start = null;
        var diagnostics = new DiagnosticList();
        var input = Read(call, path, allow, diagnostics, out var error);
        if (input is null)
        {
            foreach (var diagnostic in diagnostics.Items)
            {
                call.Error.WriteLine(CheckView.Line(diagnostic));
            }

            return error.Length > 0 ? call.Fail(ExitCode.BadData, error) : ExitCode.BadConfiguration;
        }

        if (input.IsWithoutNodes)
        {
            return call.Fail(ExitCode.BadConfiguration, $"{path} has no nodes, so there is nothing to simulate. List them in a nodes section, or run this command on a cluster node.");
        }

        var clock = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();
        var cib = ClusterTimeZone.WithHostZone(input.Cib);
        if (SimulationTime.Of(cib, at, clock, out var remark) is not { } now)
        {
            return call.Fail(ExitCode.Usage, $"'{at}' is not a valid time. Use the form 2024-02-29T10:30.");
        }

        start = new SimulationStart(cib, now, remark) { Diagnostics = diagnostics.Items };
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
        string path, string[]? allow, AgentCatalog agents, DiagnosticList diagnostics, out string error,
        ClusterNodes? cluster)
    {
        (var file, _, error) = ClusterFileInput.Read(path, allow, agents, cluster);
        if (file is null)
        {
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

        // The built-in database agents set their promotion scores only when they run.
        var scores = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Where(one => one.Agent is { Class: "ha" } agent && UnfencedPair.DatabaseTypes.Contains(agent.Type))
            .Select(one => new NameValue($"master-{one.Id}", "1")).ToList();
        var nodes = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => new NodeState
        {
            Name = node.Name,
            Id = node.Id,
            IsMember = true,
            IsProcessUp = true,
            Join = "member",
            Expected = "member",
            Attributes = scores.Count == 0 ? [] : [AttributeSet.Of($"status-{node.Id}", scores)],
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
        return new SimulationInput(cib, file.Diagnostics) { IsWithoutNodes = configuration.Nodes.IsEmpty };
    }
}

/// <summary>The starting point of a simulation.</summary>
/// <param name="Cib">The configuration and status.</param>
/// <param name="Now">The simulated time in Unix seconds.</param>
/// <param name="Remark">A note on where that time came from; empty for the system clock.</param>
internal sealed record SimulationStart(Cib Cib, long Now, string Remark)
{
    /// <summary>The warnings found while reading the file.</summary>
    public IReadOnlyList<Diagnostic> Diagnostics { get; init; } = [];
}
