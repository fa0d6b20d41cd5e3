using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Health.Sources;

/// <summary>The dangers to data that the gate refuses as a change, but that the cluster already has.</summary>
internal static class SafetyConditions
{
    public static readonly ConditionKind Setting = new(
        "setting-unsafe", Severity.Warning, "With a setting of the configuration, a resource can run twice, or cannot recover.",
        "Run `ha check`, and correct the setting.");

    public static readonly ConditionKind Host = new(
        "host-unsafe", Severity.Warning, "A host's own storage settings endanger the cluster's data.",
        "Run `ha check` on that host, and correct what it reports.");

    public static IEnumerable<Condition> Of(HealthInput input) =>
    [
        .. from found in UnsafeSettings.Of(input.Cib.Configuration).DistinctBy(one => one.Code)
           select Setting.Of(found.Code, $"The configuration is unsafe: {found.Message}.", $"ha help {found.Code}"),
        .. from node in input.Cib.Status.Nodes
           let text = node.Attributes.EffectiveValue(AttributeKeys.UnsafeStorage.Name)
           where node.IsProcessUp == true && text is not null
           select Host.Of(node.Name, $"{node.Name} endangers the cluster's data: {text}.", $"Run 'ha check' on {node.Name}."),
    ];
}
