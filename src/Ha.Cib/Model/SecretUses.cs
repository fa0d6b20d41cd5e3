using Ha.InformationBase.Checks;

namespace Ha.InformationBase.Model;

/// <summary>Finds the references to a stored secret.</summary>
public static class SecretUses
{
    /// <summary>Returns the IDs of the resources, templates and alerts that refer to the secret.</summary>
    public static List<string> Of(Configuration configuration, string name)
    {
        var reference = $"secret://{name}";
        var resources = configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates)
            .Where(resource => resource.Parameters.Any(set => set.Values.Any(pair => pair.Value == reference))
                || CommandSecrets.ReferencesOf(resource).Any(use => use.Reference == reference));
        var alerts = configuration.Alerts.Where(alert =>
            alert.Recipients.Contains(reference) || alert.Parameters.Any(pair => pair.Value == reference));
        return [.. resources.Select(resource => resource.Id), .. alerts.Select(alert => alert.Id)];
    }
}
