using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Checks the range of the cluster option <c>lost-after</c>.</summary>
internal static class LostAfterChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        if (LostAfterOption.InFile(configuration) is { Origin: var at }
            && LostAfterOption.Of(configuration) is { } value && LostAfterOption.ProblemOf(value) is { } problem)
        {
            diagnostics.Error(
                "HA2230", new Position(at.File ?? "", at.Line, at.Column), problem,
                $"write {LostAfterOption.Name} = {HoconUnits.Show(LostAfterOption.Default)}");
        }
    }
}
