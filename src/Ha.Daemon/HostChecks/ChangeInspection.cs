using Ha.Api;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Daemon.Settings;
using Ha.Daemon.WitnessStore;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>Finds what this host has against a new configuration, and not against the present one.</summary>
/// <remarks>Only the resources that change are inspected, so that a repair elsewhere waits for no slow host.</remarks>
internal static class ChangeInspection
{
    /// <summary>The time in which a host must answer. A client waits that much longer for a change.</summary>
    public static readonly TimeSpan Limit = ApiLimits.InspectionDeadline;

    private static readonly string[] s_storageAgents = ["Filesystem", "LVM", "LVM-activate", "drbd", "nfsserver"];

    /// <summary>True if a host could have a new finding.</summary>
    public static bool IsNeeded(Configuration present, Configuration next) =>
        Changed(present, next).Count > 0 || IsStoreChanged(present, next);

    public static async Task<HostReport[]> Of(
        Configuration present, Configuration next, NodeSettings settings, CancellationToken cancel)
    {
        var ids = Changed(present, next);
        var ofStore = IsStoreChanged(present, next)
            ? OfStore(next, settings, cancel) : Task.FromResult<HostReport[]>([]);
        var found = await OfResources(next, ids, settings, cancel);
        var old = await OfResources(present, [.. found.Select(one => one.Resource)], settings, cancel);
        return [.. found.Except(old), .. await ofStore];
    }

    /// <summary>Returns the resources whose storage this host's own settings can endanger.</summary>
    public static IEnumerable<Primitive> StorageOf(Configuration configuration) =>
        PrimitivesOf(configuration).Where(one => one.Agent is { Class: "ocf" } agent && s_storageAgents.Contains(agent.Type));

    /// <summary>Returns the first danger to the storage of the present configuration, or null.</summary>
    public static async Task<string?> DangerToStorage(Configuration configuration, string self) =>
        (await HostInspection.OfResources(configuration, StorageOf(configuration), self, new HostReader(), default))
        .FirstOrDefault(one => HostRule.DangersToData.Contains(one.Code))?.Message;

    private static bool IsStoreChanged(Configuration present, Configuration next) =>
        StoreWitness.UrlOf(next) is { } url && url != StoreWitness.UrlOf(present);

    // DRBD's findings also depend on the file systems.
    private static HashSet<string> Changed(Configuration present, Configuration next)
    {
        static (string, AgentName?, ValueMap<string>, string?) DefinitionOf(Primitive one) =>
            (one.Id, one.Agent, one.Parameters.EffectiveValues(), one.Meta.EffectiveValue("check"));
        var changed = PrimitivesOf(next).ExceptBy(PrimitivesOf(present).Select(DefinitionOf), DefinitionOf).ToList();
        var hasMount = changed.Exists(one => one.Agent?.Type == "Filesystem");
        return [.. changed.Concat(StorageOf(next).Where(one => hasMount && one.Agent!.Type == "drbd")).Select(one => one.Id)];
    }

    private static IEnumerable<Primitive> PrimitivesOf(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(configuration.WithTemplate);

    private static async Task<List<HostReport>> OfResources(
        Configuration configuration, HashSet<string> ids, NodeSettings settings, CancellationToken cancel) =>
    [
        .. from found in await AgentInspection.OfEach(
               configuration, [.. PrimitivesOf(configuration).Where(one => ids.Contains(one.Id))], settings, cancel)
           select ReportOf(settings.Name, found.Resource, found.Diagnostic),
    ];

    // A store that does not answer must not make the host silent, which would let the change pass.
    private static async Task<HostReport[]> OfStore(Configuration next, NodeSettings settings, CancellationToken cancel)
    {
        try
        {
            var found = await StoreInspection.Of(next, settings).WaitAsync(Limit * 0.8, TimeProvider.System, cancel);
            return [.. found.Select(one => ReportOf(settings.Name, "", one))];
        }
        catch (TimeoutException)
        {
            return [new(settings.Name, "HA2243", "", $"{settings.Name} gets no answer from the witness store", "", false)];
        }
    }

    private static HostReport ReportOf(string self, string resource, Diagnostic found) => new(
        self, found.Code, resource,
        found.Message.Contains($" on {self}:", StringComparison.Ordinal) || resource.Length == 0
            ? found.Message : $"on {self}, {found.Message}",
        found.Fix, found.Severity == Severity.Error);
}
