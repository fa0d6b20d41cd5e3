namespace Ha.InformationBase.Model;

/// <summary>Reads meta attributes outside a scheduler run.</summary>
public static class MetaAttributes
{
    /// <summary>Returns a primitive's own or inherited value, ignoring sets with rules; null if it is not
    /// set.</summary>
    public static string? Of(Configuration configuration, string resourceId, string name) =>
        MaintenanceRules.MetaOf(configuration, resourceId)
            .Select(sets => MaintenanceRules.FirstValue(sets, name)).FirstOrDefault(value => value is not null);
}
