using Ha.Daemon;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Apply;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Pacemaker's CIB, converted to a cluster.conf and runtime state.</summary>
internal sealed record TakeoverImport(
    string Text, IReadOnlyList<Diagnostic> Notes, IReadOnlyList<CibChange> State,
    IReadOnlyList<Constraint> StateConstraints)
{
    public static TakeoverImport Of(Cib cib, HostFencing host)
    {
        var state = ImportedState.Of(cib with { Configuration = HostFencingRules.Completed(cib.Configuration, host) });
        var imported = CibImport.ToClusterFile(state.Configuration);
        var constraints = imported.Configuration.Constraints.ToLookup(ImportedState.IsState);
        var text = ClusterFileWriter.Write(imported.Configuration with { Constraints = [.. constraints[false]] });
        return new TakeoverImport(
            text, imported.Notes, [.. state.Changes.Select(one => one.Change)], [.. constraints[true]]);
    }

    /// <summary>Reads the file as <c>ha apply</c> would on this host.</summary>
    public Task<ClusterFile> Inspect(NodeSettings settings, bool checksHost, CancellationToken cancel) =>
        AgentInspection.Of(
        ClusterFileReader.ReadText(Text, agents: BuiltInAgents.Catalog.Validation), settings, checksHost, cancel);

    /// <summary>Returns the file's configuration with the runtime overrides and constraints.</summary>
    public Configuration WithState(Configuration file) => State.Aggregate(
        Cib.Empty with { Configuration = EditedConfiguration.WithConstraints(file, StateConstraints) },
        (cib, change) => CibChanges.Apply(cib, change).Cib).Configuration;
}
