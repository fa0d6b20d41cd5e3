using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns if fencing-watchdog-timeout is set but watchdog fencing cannot work with this configuration. A failed
/// node would then stay unclean, and its resources would not fail over.</summary>
internal static class WatchdogOptionChecks
{
    /// <summary>Returns true if watchdog fencing is configured and effective. If it is configured but cannot work, adds
    /// a warning with the reason.</summary>
    public static bool Check(Configuration configuration, DiagnosticList diagnostics)
    {
        if (WatchdogPromise.ConfiguredTimeout(configuration) is null)
        {
            return false;
        }

        var option = OptionKeys.FencingWatchdogTimeout.Find(configuration)
            ?? configuration.Properties.FindFirst("stonith-watchdog-timeout") ?? default;
        var at = new Position(option.Origin.File ?? "", option.Origin.Line, option.Origin.Column);
        if (WatchdogPromise.PolicyConflict(configuration) is { } policy)
        {
            diagnostics.Warning(
                "HA2145", at, $"{option.Name} has no effect: {policy}", "set no-quorum-policy = stop, or configure a fence device");
            return false;
        }

        var votes = configuration.Nodes.Where(node => node.Kind == NodeKind.Member).Select(node => node.Votes).ToList();
        if (votes.Count > 0 && !WatchdogPromise.ToleratesOneFailure(votes) && !StoreWitness.IsOn(configuration))
        {
            diagnostics.Warning(
                "HA2146", at, $"{option.Name} has no effect: watchdog fencing needs at least three voting nodes, "
                + "so that quorum survives the failure of any one", "add a third host as a witness (a node that only votes) with 'ha node add NAME=ADDRESS --witness', set witness-store, or configure a fence device");
            return false;
        }

        return true;
    }
}
