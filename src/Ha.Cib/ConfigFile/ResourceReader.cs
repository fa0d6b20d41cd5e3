using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Reads the resources, groups, clones and fence devices of a cluster configuration file.</summary>
internal static class ResourceReader
{
    /// <summary>The valid operation names, for configuration files and for imports.</summary>
    public static readonly string[] Actions =
    [
        "start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from", "reload",
        "reload-agent", "validate-all", "meta-data", "status",
    ];

    public static ValueList<Resource> Read(FileScope scope, ReadContext context)
    {
        var primitives = new Dictionary<string, Primitive>(StringComparer.Ordinal);
        var order = new List<string>();
        foreach (var (id, body, _) in scope.Objects("resources"))
        {
            primitives[id] = PrimitiveOf(id, body);
            order.Add(id);
        }

        var devices = scope.Objects("fencing").Select(item => FencingReader.DeviceOf(item.Id, item.Body)).ToList();
        var used = new Dictionary<string, string>(StringComparer.Ordinal);
        var groups = new Dictionary<string, Group>(StringComparer.Ordinal);
        foreach (var (id, body, _) in scope.Objects("groups"))
        {
            groups[id] = GroupOf(id, body, primitives, used);
        }

        var clones = new List<Resource>();
        foreach (var (id, body, _) in scope.Objects("clones"))
        {
            if (CloneOf(id, body, primitives, groups, used) is { } clone)
            {
                clones.Add(clone);
            }
        }

        // Fence devices come last, so that listings show the user's own resources first.
        return order.Where(id => !used.ContainsKey(id)).Select(id => (Resource)primitives[id])
            .Concat(groups.Values.Where(group => !used.ContainsKey(group.Id)))
            .Concat(clones)
            .Concat(devices)
            .ToValueList();
    }

    public static Template TemplateOf(string id, FileScope body)
    {
        var primitive = PrimitiveOf(id, body);
        return new Template
        {
            Id = id,
            Agent = primitive.Agent,
            Operations = primitive.Operations,
            Meta = primitive.Meta,
            Parameters = primitive.Parameters,
            Utilization = primitive.Utilization,
            Origin = primitive.Origin,
        };
    }

    /// <summary>Reads the operations of a primitive or fence device.</summary>
    public static IEnumerable<OperationDefinition> OperationsOf(string id, FileScope body)
    {
        var seen = new Dictionary<(string, TimeSpan), Position>();
        foreach (var (key, operation, at) in body.Objects("op"))
        {
            var attributes = operation.Attributes($"{id}-{key}", PropertyCatalog.Operation);
            var map = attributes?.ToMap() ?? ValueMap<string>.Empty;
            var interval = TimeSpan.Zero;
            if (map.GetValueOrDefault("interval") is { } text)
            {
                _ = HoconUnits.TryDuration(text, null, out interval);
            }

            var name = map.GetValueOrDefault("name") ?? key;
            if (!seen.TryAdd((name, interval), at))
            {
                operation.Diagnostics.Error(
                    "HA2024", at, $"{operation.Path} is a second {name} operation with the interval {HoconUnits.Show(interval)}",
                    "operations with the same action need different intervals, such as 10s and 11s",
                        new RelatedPlace(seen[(name, interval)], "first defined here"));
            }

            CheckAction(operation, name, at);
            yield return new OperationDefinition
            {
                Id = $"{id}-{key}",
                Name = name,
                Interval = interval,
                Attributes = map.Remove("name").Remove("interval"),
                Origin = operation.At,
            };
        }
    }

    private static void CheckAction(FileScope operation, string name, Position at)
    {
        if (!Actions.Contains(name, StringComparer.Ordinal))
        {
            operation.Diagnostics.Error(
                "HA2025", at, $"'{name}' is not a known agent action",
                Suggestion.Nearest(name, Actions) is { } meant
                    ? $"did you mean {meant}?"
                    : $"to use your own label for an operation, put its action in the key 'name' of {operation.Path}; the actions are {string.Join(", ", Actions)}");
        }
    }

    private static Primitive PrimitiveOf(string id, FileScope body)
    {
        var template = body.Name("template", NameKind.Template);
        var agent = template is null
            ? body.Required("agent", "write an agent such as \"ocf:heartbeat:IPaddr2\"")
            : body.Text("agent") ?? "";
        SecretChecks.Warn(body.Object("params"));
        var primitive = new Primitive
        {
            Id = id,
            Agent = AgentOf(id, agent, body),
            TemplateId = template,
            Parameters = body.Sets(
                "params", $"{id}-params", null, field => ParameterAsText(agent, field)),
            Meta = MetaOf(id, body),
            Utilization = body.Sets("utilization", $"{id}-utilization", null),
            Operations = OperationsOf(id, body).ToValueList(),
            Origin = body.At,
        };
        body.RejectUnknownKeys(SchemaCatalog.Resource);
        return primitive;
    }

    // The agent of a resource with a template is not known yet.
    private static HoconField ParameterAsText(string agent, HoconField field) => (agent, field.Name, field.Value) switch
    {
        ("ha:postgresql" or "", "settings" or "hba", _) => PostgresForms.AsText(field),
        ("ha:vip" or "ha:virtual-router" or "",
            "peers" or "servers" or "addresses" or "more_addresses" or "unicast" or "track_resources" or "track_interfaces",
            HoconArray { Items: var items }) when items.All(item => item.AsText() is not null) =>
            field with { Value = HoconWriter.Text(string.Join(',', items.Select(item => item.AsText()))) },
        _ => field,
    };

    // Stores the limits, the check and the listed files as meta attributes instead of in fields of their own. Daemons
    // of older versions preserve unknown attributes but reject unknown fields.
    private static ValueList<AttributeSet> MetaOf(string id, FileScope body)
    {
        var meta = body.Sets("meta", $"{id}-meta", PropertyCatalog.Meta);
        var limits = body.Object("limits")?.Attributes($"{id}-limits", PropertyCatalog.Limits);
        var values = (limits?.Values ?? []).Select(pair => pair with { Name = $"limit-{pair.Name}" })
            .Concat(CheckAttributes.Read(body)).ToList();
        if (values.Count == 0)
        {
            return meta;
        }

        var plain = meta.FirstOrDefault(set => set.Id == $"{id}-meta")
            ?? new AttributeSet { Id = $"{id}-meta", Origin = limits?.Origin ?? body.At };
        return meta.Where(set => set.Id != plain.Id)
            .Prepend(plain with { Values = plain.Values.Concat(values).ToValueList() }).ToValueList();
    }

    private static AgentName? AgentOf(string id, string text, FileScope body)
    {
        string[] classes = ["ocf", "systemd", "service", "lsb", "ha"];
        if (text.Length == 0)
        {
            return null;
        }

        var at = body.PlaceOf("agent");
        if (!AgentName.TryParse(text, out var agent))
        {
            body.Diagnostics.Error(
                "HA2020", at, $"resource '{id}': '{text}' is not a valid agent name",
                "write class:type or ocf:provider:type: \"ocf:heartbeat:nginx\", \"systemd:nginx\", \"ha:vip\"");
        }
        else if (agent!.Class == "stonith")
        {
            body.Diagnostics.Error(
                "HA2026", at, $"resource '{id}': fence devices belong in the fencing section",
                $"write fencing {{ {id} {{ agent = {agent.Type}, targets = [...] }} }}");
        }
        else if (!classes.Contains(agent.Class, StringComparer.Ordinal))
        {
            body.Diagnostics.Error(
                "HA2020", at,
                    $"resource '{id}': '{agent.Class}' is not an agent class (use one of {string.Join(", ", classes)})",
                Suggestion.For(agent.Class, classes));
        }

        return agent;
    }

    private static Group GroupOf(
        string id, FileScope body, Dictionary<string, Primitive> primitives, Dictionary<string, string> used)
    {
        var members = new List<Primitive>();
        var names = body.Texts("members");
        var at = body.PlaceOf("members");
        if (names.IsEmpty && body.Raw("members") is not HoconArray { Items.Count: > 0 })
        {
            body.Diagnostics.Error("HA2021", at, $"group '{id}' has no members", "list the ids of the group's resources, as in members = [first, second]");
        }

        foreach (var name in names)
        {
            if (!primitives.TryGetValue(name, out var member))
            {
                body.Diagnostics.Error(
                    "HA2022", at, $"group '{id}': there is no resource '{name}'",
                    body.Diagnostics.Suggest(name, primitives.Keys));
            }
            else if (!used.TryAdd(name, id))
            {
                body.Diagnostics.Error(
                    "HA2023", at, $"resource '{name}' is already in '{used[name]}', so it cannot also be in group '{id}'",
                        "keep the resource in only one group or clone");
            }
            else
            {
                members.Add(member);
            }
        }

        var group = new Group
        {
            Id = id,
            Members = members.ToValueList(),
            Meta = body.Sets("meta", $"{id}-meta", PropertyCatalog.Meta),
            Origin = body.At,
        };
        body.RejectUnknownKeys(SchemaCatalog.Group);
        return group;
    }

    private static Clone? CloneOf(
        string id, FileScope body, Dictionary<string, Primitive> primitives, Dictionary<string, Group> groups,
        Dictionary<string, string> used)
    {
        var of = body.Required("of", "name the resource or group to clone with the key 'of', as in of = NAME");
        var meta = body.Sets("meta", $"{id}-meta", PropertyCatalog.Meta);
        body.RejectUnknownKeys(SchemaCatalog.Clone);
        var at = body.PlaceOf("of");
        var child = primitives.TryGetValue(of, out var primitive) ? primitive
            : groups.TryGetValue(of, out var group) ? (Resource)group
            : null;
        if (child is null)
        {
            if (of.Length > 0)
            {
                body.Diagnostics.Error(
                    "HA2022", at, $"clone '{id}': there is no resource or group '{of}'",
                    body.Diagnostics.Suggest(of, primitives.Keys.Concat(groups.Keys)));
            }

            return null;
        }

        if (!used.TryAdd(of, id))
        {
            body.Diagnostics.Error(
                "HA2023", at, $"resource '{of}' is already in '{used[of]}', so it cannot also be in clone '{id}'", "keep the resource in only one group or clone");
        }

        return new Clone { Id = id, Child = child, Meta = meta, Origin = body.At };
    }
}
