using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Finds a block device or a mount point that two services use, which need not run on the same node.</summary>
internal static class SharedMountChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        var mounts =
            from service in ServiceSet.AllOf(configuration)
            from mount in service.Members
            where mount.Agent is { Class: "ocf", Type: "Filesystem" } && mount.Parameters.All(set => set.Rule is null)
            let values = mount.Parameters.EffectiveValues()
            from held in Holding.AllOf(mount.Agent, values)
            where held.IsPerHost || (held.Value.StartsWith("/dev/", StringComparison.Ordinal)
                && values.GetValueOrDefault("fstype") is not ("gfs2" or "ocfs2"))
            group (Service: service, Mount: mount) by held;
        foreach (var same in mounts)
        {
            if (same.DistinctBy(one => one.Service).Select(one => one.Mount).ToList() is [var first, var second, ..])
            {
                var harm = same.Key.IsPerHost ? "each would take the other's mount for its own" : "two nodes could mount it at once";
                diagnostics.Warning(
                    "HA2270", new Position(second.Origin.File ?? "", second.Origin.Line, second.Origin.Column),
                    $"'{second.Id}' and '{first.Id}' both use the {same.Key.Kind} {same.Key.Value}, so {harm}",
                    $"give each its own {same.Key.Kind}, or keep one of the resources");
            }
        }
    }
}
