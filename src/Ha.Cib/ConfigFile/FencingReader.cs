using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Reads the fence devices of a cluster configuration file. Each becomes a primitive of class stonith, with
/// its targets and delays stored in Pacemaker's pcmk_* parameters.</summary>
internal static class FencingReader
{
    public const string HostList = "pcmk_host_list";
    public const string HostMapName = "pcmk_host_map";
    public const string DelayBase = "pcmk_delay_base";
    public const string DelayMax = "pcmk_delay_max";

    public static Primitive DeviceOf(string id, FileScope body)
    {
        var agent = body.Required("agent", "set agent to the name of a fence agent such as fence_ipmilan");
        SecretChecks.Warn(body.Object("params"));
        var device = new Primitive
        {
            Id = id,
            Agent = new AgentName(
                "stonith", null, agent.StartsWith("stonith:", StringComparison.Ordinal) ? agent[8..] : agent),
            Parameters = WithTargets(id, body),
            Meta = body.Sets("meta", $"{id}-meta", PropertyCatalog.Meta),
            Operations = ResourceReader.OperationsOf(id, body).ToValueList(),
            Origin = body.At,
        };
        body.RejectUnknownKeys(SchemaCatalog.Device);
        return device;
    }

    private static ValueList<AttributeSet> WithTargets(string id, FileScope body)
    {
        var sets = body.Sets("params", $"{id}-params", null);
        var plain = sets.FirstOrDefault(set => set.Id == $"{id}-params")?.Values.ToList() ?? [];
        foreach (var pair in plain.Where(pair => pair.Name == HostList).ToList())
        {
            var at = new Position(pair.Origin.File, pair.Origin.Line, pair.Origin.Column);
            body.Context.References.AddRange(
                (pair.Value ?? "").Split([' ', ',', ';'], StringSplitOptions.RemoveEmptyEntries)
                .Select(name => new NameReference(NameKind.Node, name, at, body.Join($"params.{HostList}"))));
        }

        Put(HostList, "targets", string.Join(' ', body.Names("targets", NameKind.Node)));
        Put(HostMapName, "target-map", string.Join(';', MapOf(body)));
        Put(DelayBase, "delay-base", SecondsOf(body.Duration("delay-base")));
        Put(DelayMax, "delay-max", SecondsOf(body.Duration("delay-max")));
        var rest = sets.Where(set => set.Id != $"{id}-params");
        return plain.Count == 0 ? rest.ToValueList() : [AttributeSet.Of($"{id}-params", plain), .. rest];

        void Put(string name, string key, string? value)
        {
            if (string.IsNullOrEmpty(value))
            {
                return;
            }

            if (plain.Exists(pair => pair.Name == name))
            {
                body.Diagnostics.Error(
                    "HA2027", body.PlaceOf(key), $"{body.Path} has both {key} and params.{name}, which set the same fence device parameter",
                        $"remove params.{name}");
            }

            plain.Add(new NameValue(name, value, FileScope.OriginOf(body.PlaceOf(key))));
        }
    }

    // Formats the delay in seconds or milliseconds, the units that fence agents and Pacemaker accept.
    private static string? SecondsOf(TimeSpan? delay) => delay is not { } value ? null
        : value.Ticks % TimeSpan.TicksPerSecond == 0
            ? string.Create(CultureInfo.InvariantCulture, $"{value.TotalSeconds}s")
        : string.Create(CultureInfo.InvariantCulture, $"{Math.Ceiling(value.TotalMilliseconds)}ms");

    private static IEnumerable<string> MapOf(FileScope body)
    {
        foreach (var item in body.Object("target-map")?.Fields ?? [])
        {
            body.Context.References.Add(
                new NameReference(NameKind.Node, item.Name, item.At, $"{body.Path}.target-map"));
            if (item.Value.AsText() is { } plug)
            {
                yield return HostMap.Write(item.Name, plug);
            }
            else
            {
                body.Diagnostics.Error(
                    "HA2012", item.At, $"{body.Path}.target-map.{item.Name} must be a string, not {item.Value.Kind}");
            }
        }
    }
}
