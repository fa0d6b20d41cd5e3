namespace Ha.InformationBase.Model;

/// <summary>Recognizes two resource definitions that stand for one service, as after a rename.</summary>
public static class ServiceIdentity
{
    /// <summary>Returns a text that is equal for two definitions of one service. Returns null for an OCF agent without
    /// parameters, which can identify its service only by the resource's name.</summary>
    public static string? Of(Primitive primitive)
    {
        var parameters = primitive.Parameters.SelectMany(set => set.Values).Select(pair => $"{pair.Name}={pair.Value}")
            .Order(StringComparer.Ordinal).ToList();
        return parameters.Count == 0 && primitive.Agent is null or { Class: "ocf" } ? null
            : $"{primitive.Agent} {string.Join('\0', parameters)}";
    }

    /// <summary>Returns the configured primitive that is the same service as a removed one. Returns null if there is
    /// none, or if the resource has not been removed.</summary>
    public static string? NewNameOf(Cib cib, string resourceId)
    {
        var id = InstanceId.ResourceOf(resourceId);
        if (cib.Status.Former.LastOrDefault(one => one.Id == id) is not { } former || Of(former) is not { } identity)
        {
            return null;
        }

        var current = cib.Configuration.Resources.SelectMany(ResourceTree.Of).ToList();
        return current.Exists(one => one.Id == id) ? null : current.OfType<Primitive>()
            .FirstOrDefault(one => Of(cib.Configuration.WithTemplate(one)) == identity)?.Id;
    }
}
