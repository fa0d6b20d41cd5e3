using System.Xml.Linq;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmMon;
using Ha.Resources.Linux.Processes;
using static Ha.Daemon.Hosting.PacemakerFiles;

namespace Ha.Cli.Commands.Takeover;

/// <summary>An active resource. Its text is stored in a <see cref="Snapshot"/>.</summary>
internal sealed record Placed(string Id, string Node, bool IsPromoted, bool HasFailed)
{
    /// <summary>The ID without the number of a clone instance.</summary>
    public string Resource => InstanceId.ResourceOf(Id);

    public override string ToString() => $"{Id} {(HasFailed ? "failed" : IsPromoted ? "promoted" : "running")} on {Node}";
}

/// <summary>Calls Pacemaker's own command-line tools, and reads their output.</summary>
internal sealed class PacemakerTools(HostPrograms host)
{
    public const string Unit = "pacemaker.service";

    public static bool AreDiverted => File.Exists($"{Originals}/cibadmin");

    /// <summary>The path of Pacemaker's last CIB, also if it was moved aside; null if there is none.</summary>
    public static string? LastCibFile => !Directory.Exists(CibDirectory) ? null
        : Directory.GetFiles(CibDirectory, "cib.xml", SearchOption.AllDirectories).MaxBy(File.GetLastWriteTimeUtc);

    /// <summary>Moves Pacemaker's CIB and its numbered copies aside. Once they are out of date, Pacemaker must not
    /// start from them, and 'pcs config backup' must not save them.</summary>
    public static void MoveCibAside() =>
        HostPrograms.MoveAside(Directory.Exists(CibDirectory) ? Directory.GetFiles(CibDirectory, "cib*") : []);

    public Task<string> Run(string tool, params string[] arguments) => host.Run(PathOf(tool), arguments);

    public Task<ChildResult> Try(string tool, params string[] arguments) => host.Try(PathOf(tool), arguments);

    public Task<string> Query() => Run("cibadmin", "--query");

    /// <summary>Returns the actions that Pacemaker would run for a CIB, and the CIB after them.</summary>
    public async Task<(IReadOnlyList<string> Actions, Cib After)> Simulate(string cib, params string[] events)
    {
        var directory = Directory.CreateTempSubdirectory("ha-takeover");
        try
        {
            var (before, graph, after) = ($"{directory}/before.xml", $"{directory}/graph.xml", $"{directory}/after.xml");
            HostPrograms.Write(before, cib);
            await Run("crm_simulate",
                ["-Q", "-x", before, "--simulate", "--save-graph", graph, "--save-output", after, .. events]);
            return (ActionsIn(await File.ReadAllTextAsync(graph)), Parse(await File.ReadAllTextAsync(after)));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Returns the actions of a transition graph that affect a service or a node.</summary>
    public static IReadOnlyList<string> ActionsIn(string graph) =>
    [
        .. from action in XElement.Parse(graph).Elements().Elements("action_set").Elements()
           let task = action.Attribute("operation")?.Value ?? ""
           let resource = action.Element("primitive")
           where action.Name == "rsc_op" ? IsDisruptive(task)
               && resource?.Attribute("class")?.Value != AgentName.FencingClass
               : action.Name == "crm_event" && task == "stonith"
           select $"{task} {resource?.Attribute("id")?.Value} on {action.Attribute("on_node")?.Value}",
    ];

    public static bool IsDisruptive(string task) =>
        task is not (OperationName.Monitor or OperationName.Notify or "cancel");

    /// <summary>Returns a line for each active resource.</summary>
    public static IReadOnlyList<string> PlacementOf(Cib cib, bool isLive = false) =>
        [.. PlacedIn(cib, isLive).Select(one => one.ToString())];

    /// <summary>Returns the active resources. Where a fence device runs does not matter.</summary>
    public static IReadOnlyList<Placed> PlacedIn(Cib cib, bool isLive = false) =>
    [
        .. new MonitorStatus(cib, HostPrograms.Now, isLive).Active.Where(one => !one.IsFenceDevice)
            .Select(one => new Placed(one.Id, one.Node, one.IsPromoted, one.HasFailed))
            .OrderBy(one => one.ToString(), StringComparer.Ordinal),
    ];

    public static Cib Parse(string text, DiagnosticList? diagnostics = null)
    {
        diagnostics ??= new DiagnosticList();
        return CibXmlReader.Read(text, "CIB", diagnostics) is { } cib && !diagnostics.HasErrors ? cib
            : throw new IOException($"Cannot read Pacemaker's CIB. {string.Join(' ', diagnostics.Items)}");
    }
}
