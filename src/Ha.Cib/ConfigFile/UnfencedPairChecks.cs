using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Checks the cluster option <c>failover-without-fencing</c>.</summary>
internal static class UnfencedPairChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        if (OptionKeys.FailoverWithoutFencing.Find(configuration) is not { Origin: var origin } option
            || !BooleanText.IsTrue(option.Value))
        {
            return;
        }

        var at = new Position(origin.File ?? "", origin.Line, origin.Column);
        if (!UnfencedPair.IsPair(configuration))
        {
            var cause = configuration.IsFencingEnabled ? "fencing is enabled" : "the cluster is not a pair of equal nodes";
            diagnostics.Warning(
                "HA2234", at, $"{UnfencedPair.Option} has no effect, because {cause}", "remove the option");
            return;
        }

        foreach (var fileSystem in UnfencedPair.OnSharedDisk(configuration))
        {
            diagnostics.Error(
                "HA2235", at,
                $"with {UnfencedPair.Option}, a network failure would mount '{fileSystem.Id}' on both nodes, which destroys a file system on a shared disk",
                "remove the option, and set up fencing. With a shared disk, fence_sbd needs no further hardware");
        }
    }
}
