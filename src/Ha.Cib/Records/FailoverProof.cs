using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;

namespace Ha.InformationBase.Records;

/// <summary>A service that has survived the fencing of its node in a <see cref="TestRun"/> that passed, or
/// whose failover a run has disproved.</summary>
/// <param name="Service">The ID of its first top-level resource.</param>
/// <param name="At">When the run ended, in Unix seconds.</param>
/// <param name="Digests">A digest of each thing that the failover depended on: definition, fencing, nodes and
/// version.</param>
/// <param name="HasFailed">True if the run has disproved the failover.</param>
public sealed record FailoverProof(
    string Service, long At, SortedDictionary<string, string> Digests, bool HasFailed = false)
{
    /// <summary>Returns the stored proofs by service.</summary>
    public static ValueMap<FailoverProof> AllOf(Configuration configuration) =>
        (RecordKeys.FailoverProofs.Of(configuration) ?? []).DistinctBy(one => one.Service)
            .ToValueMap(one => one.Service, one => one);

    /// <summary>Returns the change that clears the failures of the tested services, and adds proofs for some.</summary>
    public static CibChange.SetProperty AfterPass(
        Cib cib, IEnumerable<string> tested, IEnumerable<string> failedOver, long now) => Store(
        cib, Of(cib, failedOver, now).Concat(
            AllOf(cib.Configuration).Values.Where(one => !one.HasFailed || !tested.Contains(one.Service))));

    /// <summary>Returns the change that replaces the proofs of some services with failures.</summary>
    public static CibChange.SetProperty AfterFailure(Cib cib, IEnumerable<string> services, long now) => Store(
        cib, Of(cib, services, now).Select(one => one with { HasFailed = true })
            .Concat(AllOf(cib.Configuration).Values));

    /// <summary>Returns the keys of the <see cref="Digests"/> that differ now.</summary>
    public List<string> ChangesIn(Cib cib, ServiceSet set) =>
        [.. DigestsOf(cib, set).Where(now => Digests.GetValueOrDefault(now.Key) != now.Value).Select(now => now.Key)];

    private static IEnumerable<FailoverProof> Of(Cib cib, IEnumerable<string> services, long now) =>
        services.Select(id => ServiceSet.Of(cib.Configuration, id)).OfType<ServiceSet>()
            .Select(set => new FailoverProof(set.Tops[0].Id, now, DigestsOf(cib, set)));

    // The first entry of each service counts.
    private static CibChange.SetProperty Store(Cib cib, IEnumerable<FailoverProof> proofs)
    {
        var kept = proofs.Where(one => ServiceSet.Of(cib.Configuration, one.Service) is not null)
            .DistinctBy(one => one.Service).ToList();
        return new(RecordKeys.FailoverProofs.Name, kept is [] ? null : RecordKeys.FailoverProofs.Format(kept), "");
    }

    private static SortedDictionary<string, string> DigestsOf(Cib cib, ServiceSet set)
    {
        var configuration = cib.Configuration;
        var levels = configuration.FencingLevels.Select(level =>
            $"{level.Target} {level.TargetPattern} {level.TargetValue} {level.Index} {string.Join('+', level.Devices)}");
        return new(StringComparer.Ordinal)
        {
            ["definition"] = DigestOf(set.Members.Select(TextOf)),
            ["fencing"] = DigestOf(
                [.. DeviceTargets.Enabled(configuration).Select(TextOf), .. levels, $"{configuration.IsFencingEnabled}"]),
            ["nodes"] = DigestOf(configuration.Nodes.Select(node => node.Name)),
            ["version"] = DigestOf(cib.Status.Nodes.Select(node => node.Attributes.EffectiveValue(AttributeKeys.Version.Name))
                .OfType<string>().Distinct()),
        };
    }

    // Every viewer can read a digest, and could use it to guess a password.
    private static string TextOf(Primitive primitive) => $"{primitive.Id} {primitive.Agent} " + string.Join(
        ' ', primitive.Parameters.EffectiveValues().Where(pair => !SecretChecks.IsSecret(pair.Key)));

    private static string DigestOf(IEnumerable<string> lines) =>
        JsonRecords.Digest(string.Join('\n', lines.Order(StringComparer.Ordinal)));
}
