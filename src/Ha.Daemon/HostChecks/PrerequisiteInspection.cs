using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Checks;
using Ha.Resources.Readiness;

namespace Ha.Daemon.HostChecks;

/// <summary>Finds what a resource needs on this host beside its agent, unless an earlier resource may provide
/// it.</summary>
internal static class PrerequisiteInspection
{
    public static IEnumerable<HostFinding> Of(Configuration configuration, Primitive primitive)
    {
        if (Prerequisites.OfDevice(primitive, configuration) is { IsNotReady: true } device)
        {
            yield return new HostFinding("HA2269", device.Reason, "correct the parameter 'device', or provide it on every node");
        }

        if (CheckAttributes.Of(configuration).GetValueOrDefault(primitive.Id) is { Command: [var script, ..] } check
            && !Prerequisites.MayBeMounted(primitive, configuration, script)
            && ScriptProblems.WhyCannotRun(check.User, check.Command) is { } problem)
        {
            yield return new HostFinding("HA2214", $"its check could not run: {problem}", "correct the check, or provide its script and user on every node");
        }
    }
}
