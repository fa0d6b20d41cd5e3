using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Unpacks the CIB into the current cluster state: options, nodes, resources with their instances, and
/// operation history. Makes no scheduling decisions. This is the entry point of the Unpack directory.</summary>
internal static class UnpackStages
{
    public static PolicyRun Read(Cib cib, long now, bool withScores, bool withReasons, bool isLive)
    {
        var correction = ClockCorrection.Of(cib.Configuration);
        var run = new PolicyRun
        {
            Cib = cib,
            Now = now,
            CorrectionSeconds = correction,
            LocalOffset = ClusterTimeZone.OffsetAt(cib, now + correction),
            IsLive = isLive,
            ScoreLines = withScores ? [] : null,
            Reasons = withReasons ? [] : null,
            PromotionReasons = withReasons ? [] : null,
        };
        OptionReading.Read(run);

        // In a running cluster, each node unfences itself; see UnfencingReport.
        run.HasUnfencing = !isLive && AsksForUnfencing(cib.Configuration);
        var guests = GuestConnections.GuestsOf(cib.Configuration);
        var resources = new ResourceReading(run, NodeReading.Read(run, guests));
        resources.ReadAll(guests);
        NodeStates.Read(run, new HistoryReading(run, resources));
        Count(run);
        return run;
    }

    // True if a fence device provides unfencing, in which case most resources require it.
    private static bool AsksForUnfencing(Configuration configuration)
    {
        foreach (var resource in configuration.Resources.SelectMany(ResourceTree.Of))
        {
            if (AsksForUnfencing(resource.Meta) || AsksForUnfencing(resource.Parameters))
            {
                return true;
            }
        }

        return configuration.Templates.Any(
            template => AsksForUnfencing(template.Meta) || AsksForUnfencing(template.Parameters));
    }

    private static bool AsksForUnfencing(ValueList<AttributeSet> sets) =>
        sets.Any(set => set.Values.Any(pair => pair is { Name: "provides", Value: "unfencing" }));

    private static void Count(PolicyRun run)
    {
        run.HasManagedResource = run.Resources.Exists(resource => resource.IsManaged);
        foreach (var resource in run.All())
        {
            if (resource.Children.Count > 0 || (resource.IsRemoved && resource.Role <= Role.Stopped))
            {
                continue;
            }

            run.InstanceCount++;
            run.DisabledCount += ResourceSettings.IsDisabled(resource) ? 1 : 0;
            run.BlockedCount += resource.IsBlocked ? 1 : 0;
        }
    }
}
