using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Checks the cluster option <c>witness-store</c>.</summary>
internal static class StoreWitnessChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        if (OptionKeys.WitnessStore.Find(configuration) is not { Value: [_, ..] url, Origin: var origin })
        {
            return;
        }

        var at = new Position(origin.File ?? "", origin.Line, origin.Column);
        if (StoreAddress.Parse(url, out var error) is null)
        {
            diagnostics.Error(
                "HA2240", at, $"{StoreWitness.Option} is invalid, because {error}",
                "write it in quotes, as in \"https://s3.eu-central-1.amazonaws.com/BUCKET\"");
        }
        else if (StoreWitness.WhyWithoutEffect(configuration) is { } cause)
        {
            diagnostics.Warning(
                "HA2241", at, $"{StoreWitness.Option} has no effect, because {cause}", "remove the option");
        }
    }
}
