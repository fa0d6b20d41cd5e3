using System.Security.Cryptography;
using Ha.Actors.WitnessStore;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Daemon.WitnessStore;

/// <summary>Tests the witness store from this host, for <c>ha check</c> and <c>ha apply</c>.</summary>
internal static class StoreInspection
{
    /// <summary>Refuses a store that is unsafe. One that fails only gets a warning, because its outage must not block
    /// other changes.</summary>
    public static async Task<IReadOnlyList<Diagnostic>> Of(Configuration configuration, NodeSettings settings)
    {
        if (StoreWitness.UrlOf(configuration) is not { } url || !Environment.IsPrivilegedProcess)
        {
            return [];
        }

        var probe = new StoreProbe(
            new S3Store(settings.OpenSecrets(), settings.Proxy(isDaemon: false)), url, $"ha-check.test-{settings.Name}",
            RandomNumberGenerator.GetHexString(16));
        var origin = OptionKeys.WitnessStore.Find(configuration)!.Value.Origin;
        var (at, diagnostics) = (new Position(origin.File ?? "", origin.Line, origin.Column), new DiagnosticList());
        var problem = await probe.TestConditions();
        if (problem.StartsWith(StoreProbe.Unsuitable, StringComparison.Ordinal))
        {
            diagnostics.Error("HA2242", at, problem, "use a store with atomic conditional writes, or a witness node");
        }
        else if (problem.Length > 0)
        {
            diagnostics.Warning("HA2243", at, $"{settings.Name} cannot use the witness store, because {problem}");
        }

        return diagnostics.Items;
    }

}
