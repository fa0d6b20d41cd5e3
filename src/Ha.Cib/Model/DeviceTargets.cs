namespace Ha.InformationBase.Model;

/// <summary>Determines which fence devices are enabled, and which nodes each one lists as its targets.</summary>
public static class DeviceTargets
{
    private static readonly ResourceCache<List<Primitive>> s_enabled = new(one => [.. FindEnabled(one)]);

    /// <summary>Returns all fence devices, including those in groups, whose <c>target-role</c> is not
    /// Stopped.</summary>
    public static IEnumerable<Primitive> Enabled(Configuration configuration) => s_enabled.Of(configuration);

    private static IEnumerable<Primitive> FindEnabled(Configuration configuration) =>
        configuration.Resources
            .SelectMany(resource => resource is Group group ? group.Members : (IEnumerable<Resource>)[resource])
            .OfType<Primitive>()
            .Where(device => device.IsFencingDevice && !device.Meta.Any(set => set.Values.Any(pair =>
                pair.Name == "target-role" && string.Equals(pair.Value, "Stopped", StringComparison.OrdinalIgnoreCase))));

    /// <summary>True if a device lists the node as a target, or does not restrict its targets. If
    /// <c>pcmk_host_check</c> is dynamic-list or status, the result is true without querying the device, because its
    /// agent rejects unknown hosts anyway.</summary>
    public static bool Contains(Primitive device, string target)
    {
        var parameters = device.Parameters.EffectiveValues();
        var check = parameters.GetValueOrDefault("pcmk_host_check");
        if (check is "none" or "dynamic-list" or "status")
        {
            return true;
        }

        var map = MapOf(parameters);
        var list = (parameters.GetValueOrDefault("pcmk_host_list") ?? "")
            .Split([' ', ',', ';', '\t', '\n'], StringSplitOptions.RemoveEmptyEntries);
        return map.Keys.Concat(list).Contains(target, StringComparer.OrdinalIgnoreCase)
            || (map.IsEmpty && list.Length == 0 && check != "static-list");
    }

    /// <summary>Returns a node's entry in <c>pcmk_host_map</c>, or null if it has none.</summary>
    public static string? MappedValue(ValueMap<string> parameters, string target) =>
        MapOf(parameters) is var map && NodeNameMatch.Find(map.Keys, target) is { } name ? map[name] : null;

    private static ValueMap<string> MapOf(ValueMap<string> parameters) =>
        ValueMap<string>.Of(HostMap.Read(parameters.GetValueOrDefault("pcmk_host_map") ?? ""));
}
