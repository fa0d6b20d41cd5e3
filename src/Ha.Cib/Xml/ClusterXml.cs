using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Reads and writes the nodes, fencing levels, tags and alerts of CIB XML.</summary>
internal static class ClusterXml
{
    // The meta attribute of an alert for the event types that Pacemaker's schema does not allow in select.
    private const string OwnEvents = "ha-events";

    private static readonly TimeSpan s_alertTimeout = new Alert { Id = "", Path = "" }.Timeout;

    /// <summary>Reads the configured nodes, in document order.</summary>
    public static ValueList<Node> Nodes(CibScope scope, CibElement? section)
    {
        var nodes = new List<Node>();
        foreach (var element in section?.All("node") ?? [])
        {
            scope.Expect(element, "uname", "type", "score");
            scope.ExpectChildren(element, "instance_attributes", "utilization");
            var id = scope.Required(element, "id");
            nodes.Add(new Node
            {
                Id = id,
                Name = element["uname"] ?? id,
                Kind = KindOf(scope, element),
                Score = scope.ScoreOf(element, "score"),
                Attributes = AttributeSetXml.Read(scope, element, "instance_attributes"),
                Utilization = AttributeSetXml.Read(scope, element, "utilization"),
                Origin = element.Origin,
            });
        }

        return nodes.ToValueList();
    }

    /// <summary>Reads the fencing topology, in document order.</summary>
    public static ValueList<FencingLevel> FencingLevels(CibScope scope, CibElement? section)
    {
        var levels = new List<FencingLevel>();
        foreach (var written in section?.All("fencing-level") ?? [])
        {
            if (scope.Resolve(written) is not { } element)
            {
                continue;
            }

            scope.Expect(
                element, "target", "target-pattern", "target-attribute", "target-value", "index", "devices");
            levels.Add(new FencingLevel
            {
                Id = element.Id,
                Target = element["target"],
                TargetPattern = element["target-pattern"],
                TargetAttribute = element["target-attribute"],
                TargetValue = element["target-value"],
                Index = (int)Math.Clamp(scope.Number(element, "index") ?? 0, 0, int.MaxValue),
                Devices = scope.Required(element, "devices")
                    .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).ToValueList(),
                Origin = element.Origin,
            });
        }

        return levels.ToValueList();
    }

    /// <summary>Reads the tags, in document order.</summary>
    public static ValueList<Tag> Tags(CibScope scope, CibElement? section)
    {
        var tags = new List<Tag>();
        foreach (var element in section?.All("tag") ?? [])
        {
            scope.ExpectChildren(element, "obj_ref");
            tags.Add(new Tag(
                scope.Required(element, "id"),
                element.All("obj_ref").Select(reference => scope.Required(reference, "id")).ToValueList(),
                element.Origin));
        }

        return tags.ToValueList();
    }

    /// <summary>Reads the alerts, in document order.</summary>
    public static ValueList<Alert> Alerts(CibScope scope, CibElement? section)
    {
        var alerts = new List<Alert>();
        foreach (var element in section?.All("alert") ?? [])
        {
            scope.ExpectChildren(element, "recipient", "select", "meta_attributes", "instance_attributes");
            var meta = AttributeSetXml.Read(scope, element, "meta_attributes");
            var timeout = meta.SelectMany(set => set.Values).FirstOrDefault(pair => pair.Name == "timeout").Value;
            foreach (var recipient in element.All("recipient"))
            {
                ReportOwnOptions(scope, recipient);
            }

            foreach (var pair in element.All("meta_attributes").SelectMany(set => set.All("nvpair")).Where(DisablesAlert))
            {
                scope.Warning("HA4015", pair, "this element disables an alert, which is not supported and is ignored", "delete the alert instead");
            }

            var alert = new Alert
            {
                Id = scope.Required(element, "id"),
                Path = scope.Required(element, "path"),
                Recipients = element.All("recipient").Select(who => scope.Required(who, "value")).ToValueList(),
                Events = (element.Child("select")?.Children ?? [])
                    .Where(kind => kind.Name.StartsWith("select_", StringComparison.Ordinal))
                    .Select(kind => kind.Name["select_".Length..])
                    .Concat(meta.FindFirst(OwnEvents)?.Value?.Split(' ').Where(Alert.IsOwnEvent) ?? []).ToValueList(),
                Attributes = (element.Child("select")?.Child("select_attributes")?.All("attribute") ?? [])
                    .Select(attribute => scope.Required(attribute, "name")).ToValueList(),
                Parameters = AttributeSetXml.Read(scope, element, "instance_attributes").SelectMany(set => set.Values)
                    .Where(pair => pair.Value is not null).DistinctBy(pair => pair.Name)
                    .ToValueMap(pair => pair.Name, pair => pair.Value!),
                TimestampFormat = meta.SelectMany(set => set.Values)
                    .FirstOrDefault(pair => pair.Name == "timestamp-format").Value ?? Alert.DefaultTimestampFormat,
                Origin = element.Origin,
            };
            alerts.Add(timeout is not null && IntervalText.TryParse(timeout, out var length)
                ? alert with { Timeout = length }
                : alert);
        }

        return alerts.ToValueList();
    }

    // pcs leaves an empty set behind when it removes the last option.
    private static void ReportOwnOptions(CibScope scope, CibElement recipient)
    {
        scope.ExpectChildren(recipient, "meta_attributes", "instance_attributes");
        foreach (var pair in recipient.Children.SelectMany(set => scope.Resolve(set)?.All("nvpair") ?? []))
        {
            scope.Warning(
                "HA4068", pair, "an option of a single recipient is not supported and is ignored",
                "set it on the alert, and give the recipient an alert of its own if the others need another value");
        }
    }

    private static bool DisablesAlert(CibElement pair) =>
        pair["name"] == "enabled" && BooleanText.IsFalse(pair["value"]);

    private static NodeKind KindOf(CibScope scope, CibElement element)
    {
        switch (element["type"]?.ToLower(CultureInfo.InvariantCulture))
        {
            case null or "" or "member" or "normal":
                return NodeKind.Member;
            case "remote":
                return NodeKind.Remote;
            case "ping":
                scope.Warning("HA4040", element, "the node type ping is obsolete, so this node is ignored");
                return NodeKind.Ping;
            default:
                scope.Warning("HA4041", element, $"its type '{element["type"]}' is unknown and is treated as member");
                return NodeKind.Member;
        }
    }

    public static void Write(CibOutput output, ValueList<Node> nodes)
    {
        foreach (var node in nodes)
        {
            output.Open("node")
                .Text("id", node.Id)
                .Text("uname", node.Name)
                .Text("type", node.Kind switch
                {
                    NodeKind.Remote => "remote",
                    NodeKind.Ping => "ping",
                    _ => null,
                })
                .Text("score", node.Score == Score.Zero ? null : node.Score.ToString());
            AttributeSetXml.Write(output, "instance_attributes", $"nodes-{node.Name}", node.Attributes);
            AttributeSetXml.Write(output, "utilization", $"nodes-{node.Name}", node.Utilization);
            output.Close();
        }
    }

    public static void Write(CibOutput output, ValueList<FencingLevel> levels)
    {
        foreach (var level in levels)
        {
            output.Open("fencing-level", level.Id.Length > 0 ? level.Id : $"fl-{level.Target}-{level.Index}")
                .Text("target", level.Target)
                .Text("target-pattern", level.TargetPattern)
                .Text("target-attribute", level.TargetAttribute)
                .Text("target-value", level.TargetValue)
                .Number("index", level.Index)
                .Text("devices", string.Join(',', level.Devices))
                .Close();
        }
    }

    public static void Write(CibOutput output, ValueList<Tag> tags)
    {
        foreach (var tag in tags)
        {
            output.Open("tag", tag.Id);
            foreach (var reference in tag.References)
            {
                output.Open("obj_ref").Text("id", reference).Close();
            }

            output.Close();
        }
    }

    public static void Write(CibOutput output, ValueList<Alert> alerts)
    {
        foreach (var alert in alerts)
        {
            output.Open("alert", alert.Id).Text("path", alert.Path);
            NameValue[] meta =
            [
                .. alert.Timeout == s_alertTimeout
                    ? [] : (NameValue[])[new NameValue("timeout", CibOutput.Show(alert.Timeout))],
                .. alert.TimestampFormat == Alert.DefaultTimestampFormat
                    ? [] : (NameValue[])[new NameValue("timestamp-format", alert.TimestampFormat)],
                .. alert.Events.Any(Alert.IsOwnEvent)
                    ? (NameValue[])[new NameValue(OwnEvents, string.Join(' ', alert.Events.Where(Alert.IsOwnEvent)))]
                    : [],
            ];
            AttributeSetXml.Write(output, "meta_attributes", alert.Id,
                meta.Length == 0 ? default : [AttributeSet.Of($"{alert.Id}-meta", meta)]);
            AttributeSetXml.Write(output, "instance_attributes", alert.Id,
                alert.Parameters.Count == 0 ? default : [AttributeSet.Of(
                    $"{alert.Id}-params", alert.Parameters.Select(pair => new NameValue(pair.Key, pair.Value)))]);
            if (!alert.Events.IsEmpty)
            {
                output.Open("select");
                foreach (var kind in alert.Events.Where(kind => !Alert.IsOwnEvent(kind)))
                {
                    output.Open($"select_{kind}");
                    foreach (var attribute in kind == "attributes" ? alert.Attributes : [])
                    {
                        output.Open("attribute", $"{alert.Id}-attribute").Text("name", attribute).Close();
                    }

                    output.Close();
                }

                output.Close();
            }

            foreach (var recipient in alert.Recipients)
            {
                output.Open("recipient", $"{alert.Id}-recipient").Text("value", recipient).Close();
            }

            output.Close();
        }
    }
}
