using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Checks the cluster option <c>third-parties</c>.</summary>
internal static class ThirdPartyChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        if (OptionKeys.ThirdParties.Find(configuration) is { Origin: var at, Value: var text }
            && ThirdPartiesOption.ProblemOf(text) is { } problem)
        {
            diagnostics.Error(
                "HA2233", new Position(at.File ?? "", at.Line, at.Column), problem,
                $"write addresses without host names, such as {ThirdPartiesOption.Name} = \"10.0.0.1 10.0.0.2\", or write {ThirdPartiesOption.None}");
        }
    }
}
