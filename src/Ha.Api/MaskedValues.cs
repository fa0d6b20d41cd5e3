using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml.Import;

namespace Ha.Api;

/// <summary>Refuses a change that would store the mask that output shows in place of a secret.</summary>
/// <remarks>A setting that has the mask already may keep it. A viewer can then preview an edit of the masked file, and
/// a mask that an earlier release stored blocks no other change, such as the constraint of DRBD's handler.</remarks>
internal static partial class MaskedValues
{
    private const int MaxListed = 10;

    // A value that every rule for embedded secrets hides, including that for the token in a URL's path.
    private const string Probe = "a1B2c3D4e5F6g7H8i9J0k1L2";

    /// <summary>Returns why the change is refused, or null.</summary>
    /// <param name="present">The current configuration, as the caller may see it.</param>
    /// <param name="change">The change.</param>
    public static string? Refusal(Configuration present, CibChange change)
    {
        var found = SettingsOf(change).Where(HoldsMask).ToList();
        if (found.Count > 0 && change is CibChange.SetConfiguration)
        {
            found = [.. found.ExceptBy(SettingsOf(present).Where(HoldsMask).Select(one => one.Text), one => one.Text)];
        }

        if (found is not [var first, .. var others])
        {
            return null;
        }

        var more = others.Take(MaxListed).Select(one => one.Place.Length > 0 ? $"{one.Text} ({one.Place})" : one.Text)
            .Concat(others.Count > MaxListed ? [$"and {others.Count - MaxListed} more"] : []);
        return $"{(first.Place.Length > 0 ? $"{first.Place}: " : "")}{first.Text} contains {EmbeddedSecrets.Mask}, which is the mask that ha shows in place of a secret. "
            + (others.Count > 0 ? $"The mask is also in {string.Join(", ", more)}. " : "")
            + "Nothing was changed. Write the real value, or store it with 'ha secret set NAME' and write \"secret://NAME\". "
            + "An admin can read the current values with 'ha config show'.";
    }

    // Asterisks count only where output would hide a secret, so a subject such as "***** ALERT *****" is valid.
    private static bool HoldsMask(Setting setting) =>
        setting.Pair.Value is { } value && Mask().Count(value) is > 0 and var masks
        && (value == EmbeddedSecrets.Mask
            || SecretChecks.Masked(setting.Pair.Name, Mask().Replace(value, Probe)).AsSpan().Count(Probe) < masks);

    // The daemon's records and the agents' transient attributes may quote a masked message.
    private static IEnumerable<Setting> SettingsOf(CibChange change) => change switch
    {
        CibChange.SetConfiguration set => SettingsOf(set.Configuration),
        CibChange.SetMeta set => [new($"resource {set.ResourceId}", new(set.Name, set.Value))],
        CibChange.SetProperty set when !JsonRecords.Includes(set.Name) => [new("the cluster", new(set.Name, set.Value))],
        CibChange.SetAttribute set when set.IsPermanent || SecretChecks.IsSecret(set.Name) =>
            [new($"node {set.Node}", new(set.Name, set.Value))],
        CibChange.SetTicket set => set.Attributes.Select(pair => new Setting($"ticket {set.Id}", pair)),
        _ => [],
    };

    private static IEnumerable<Setting> SettingsOf(Configuration configuration) =>
    [
        .. In("the cluster", configuration.Properties).Where(one => !JsonRecords.Includes(one.Pair.Name)),
        .. In("rsc-defaults", configuration.ResourceDefaults),
        .. In("op-defaults", configuration.OperationDefaults),
        .. configuration.Nodes.SelectMany(node => In($"node {node.Name}", node.Attributes.Concat(node.Utilization))),
        .. configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates).SelectMany(SettingsOf),
        .. configuration.Alerts.SelectMany(alert => alert.Recipients
            .Select(recipient => new NameValue("recipients", recipient, alert.Origin))
            .Concat(PairsOf(alert.Parameters, alert.Origin)).Select(pair => new Setting($"alert {alert.Id}", pair))),
    ];

    private static IEnumerable<Setting> SettingsOf(Resource resource) =>
        In($"resource {resource.Id}", resource.Parameters.Concat(resource.Meta).Concat(resource.Utilization)).Concat(
            from operation in (resource as Primitive)?.Operations ?? (resource as Template)?.Operations ?? []
            from pair in operation.Parameters.Concat(operation.Meta).SelectMany(set => set.Values)
                .Concat(PairsOf(operation.Attributes, operation.Origin))
            select new Setting($"the {operation.Name} operation of {resource.Id}", pair));

    private static IEnumerable<Setting> In(string owner, IEnumerable<AttributeSet> sets) =>
        sets.SelectMany(set => set.Values).Select(pair => new Setting(owner, pair));

    private static IEnumerable<NameValue> PairsOf(ValueMap<string> values, Origin origin) =>
        values.Select(pair => new NameValue(pair.Key, pair.Value, origin));

    [GeneratedRegex(@"(?<!\*)\*{5}(?!\*)")]
    private static partial Regex Mask();

    private sealed record Setting(string Owner, NameValue Pair)
    {
        public string Text => PlainText.Line($"'{Pair.Name}' of {Owner}");

        // The lines of the XML that cibadmin has edited are not those of the user's input.
        public string Place => Pair.Origin.File == EditedConfiguration.Source ? "" : PlainText.Line($"{Pair.Origin}");
    }
}
