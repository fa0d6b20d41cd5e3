namespace Ha.InformationBase.Model;

/// <summary>Reads meta attributes outside a scheduler run.</summary>
public static class MetaAttributes
{
    /// <summary>Returns a primitive's own or inherited value, ignoring sets with rules; null if it is not
    /// set.</summary>
    public static string? Of(Configuration configuration, string resourceId, string name) =>
        MaintenanceRules.MetaOf(configuration, resourceId)
            .Select(sets => MaintenanceRules.FirstValue(sets, name)).FirstOrDefault(value => value is not null);

    /// <summary>Returns the <c>migration-threshold</c> that applies to a primitive; null if none does.</summary>
    public static NameValue? ThresholdOf(Configuration configuration, string resourceId)
    {
        var inherits = ResourceIndex.PathTo(configuration, InstanceId.ResourceOf(resourceId)) is not [Primitive own, ..]
            || AgentDefaults.InheritsThreshold(configuration.WithTemplate(own).Agent);
        return MaintenanceRules.MetaOf(configuration, resourceId).SkipLast(inherits ? 0 : 1)
            .Select(sets => sets.Where(set => set.Rule is null).ToValueList().FindFirst("migration-threshold"))
            .FirstOrDefault(pair => pair is not null);
    }
}
