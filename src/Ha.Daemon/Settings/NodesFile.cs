using System.Globalization;
using System.Net;
using System.Text;
using Ha.Engine;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Settings;

/// <summary>Reads and writes /etc/ha/nodes.conf, the embedded engine's node list. The file is identical on all
/// nodes.</summary>
internal static class NodesFile
{
    public const string DefaultPath = "/etc/ha/nodes.conf";

    private const string Heading =
        "# The node list, identical on all nodes. 'ha node add', 'ha node remove' and 'ha node set-address' update it everywhere.\n"
        + "# If you edit it by hand, increase 'revision' below. The other nodes then copy the edited list.\n";

    private static readonly string[] s_keys = ["revision", "port", "heartbeat", "lost-after", "last-id", "nodes"];
    private static readonly string[] s_nodeKeys = ["id", "votes", "addresses", "restricted", "key"];

    /// <summary>Parses the file's content.</summary>
    /// <returns>The node list (null if there are errors) and all diagnostics.</returns>
    public static (NodeList? List, IReadOnlyList<Diagnostic> Diagnostics) Read(string file, byte[] bytes)
    {
        var document = HoconDocument.Parse(file, bytes);
        var reading = new FieldReader();
        NodeList? list = null;
        if (document.Root is HoconObject root)
        {
            reading.CheckKeys(root, s_keys);
            var defaults = new NodeList();
            var nodes = reading.Body(root.Get("nodes"), "nodes") is { } body
                ? body.Fields.Select(field => NodeOf(reading, field)).ToValueList() : [];
            list = defaults with
            {
                Revision = reading.Number(root.Get("revision"), "revision", 1),
                Port = (int)reading.Number(root.Get("port"), "port", defaults.Port),
                Heartbeat = reading.Duration(root.Get("heartbeat"), "heartbeat", defaults.Heartbeat),
                LostAfter = reading.Duration(root.Get("lost-after"), "lost-after", defaults.LostAfter),
                LastId = (uint)reading.Number(
                    root.Get("last-id"), "last-id", nodes.Select(node => node.Id).DefaultIfEmpty().Max()),
                Nodes = nodes,
            };
            if (!reading.HasErrors && !document.HasErrors && NodeListChecks.FirstError(
                list) is { Length: > 0 } listError)
            {
                reading.Error(root.Get("nodes")?.At ?? root.At, listError);
            }
        }
        else if (!document.HasErrors)
        {
            reading.Error(document.Root?.At ?? new Position(file, 1, 1), "the file lists no nodes");
        }

        IReadOnlyList<Diagnostic> all = [.. document.Diagnostics, .. reading.Items];
        return (all.Any(item => item.Severity == Severity.Error) ? null : list, all);
    }

    /// <summary>Formats a node list as the content of the file.</summary>
    public static string Write(NodeList list)
    {
        var text = new StringBuilder(Heading);
        text.Append(CultureInfo.InvariantCulture, $"revision = {list.Revision}\n");
        text.Append(CultureInfo.InvariantCulture, $"port = {list.Port}\n");
        text.Append(CultureInfo.InvariantCulture, $"heartbeat = {HoconUnits.Show(list.Heartbeat)}\n");
        text.Append(CultureInfo.InvariantCulture, $"lost-after = {HoconUnits.Show(list.LostAfter)}\n");
        text.Append(CultureInfo.InvariantCulture, $"last-id = {list.LastId}\nnodes {{\n");
        foreach (var node in list.Nodes)
        {
            var addresses = string.Join(", ", node.Addresses.Select(address => $"\"{address}\""));
            var votes = node.Votes == 1 ? "" : $", votes = {node.Votes}";
            var trust = (node.IsRestricted ? ", restricted = true" : "") + (node.Key.Length > 0 ? $", key = \"{node.Key}\"" : "");
            text.Append(
                CultureInfo.InvariantCulture,
                $"  {HoconWriter.Key(node.Name)} {{ id = {node.Id}{votes}, addresses = [{addresses}]{trust} }}\n");
        }

        return text.Append("}\n").ToString();
    }

    private static EngineNode NodeOf(FieldReader reading, HoconField field)
    {
        if (NameChecks.Problem(field.Name) is { } problem)
        {
            reading.Error(field.At, $"'{NameChecks.ForDisplay(field.Name)}' is not a valid name: {problem}; {NameChecks.Fix}");
        }

        if (reading.Body(field.Value, field.Name) is not { } body)
        {
            return new EngineNode(0, field.Name, 1, []);
        }

        reading.CheckKeys(body, s_nodeKeys);
        var addresses = body.Get("addresses") switch
        {
            HoconArray list => list.Items,
            { } one => [one],
            null => [],
        };
        return new EngineNode(
            (uint)reading.Number(body.Get("id"), "id", 0), field.Name, (int)reading.Number(body.Get("votes"), "votes", 1),
            addresses.Select(reading.Address).OfType<IPAddress>().ToValueList())
        {
            Key = reading.Text(body.Get("key"), "key"),
            IsRestricted = BooleanText.IsTrue(reading.Text(body.Get("restricted"), "restricted")),
        };
    }

    // Reads typed values and collects all errors with their locations.
    private sealed class FieldReader
    {
        private readonly DiagnosticList _list = new();

        public IReadOnlyList<Diagnostic> Items => _list.Items;

        public bool HasErrors => _list.HasErrors;

        public void Error(Position at, string message) => _list.Error("HA3101", at, message);

        public void CheckKeys(HoconObject body, string[] keys)
        {
            foreach (var field in body.Fields.Where(field => !keys.Contains(field.Name, StringComparer.Ordinal)))
            {
                _list.Error("HA3102", field.At, $"unknown key '{field.Name}'", Suggestion.For(field.Name, keys));
            }
        }

        public HoconObject? Body(HoconValue? value, string name)
        {
            if (value is not (HoconObject or null))
            {
                Error(value.At, $"'{name}' is {value.Kind}; write {name} {{ ... }}");
            }

            return value as HoconObject;
        }

        public string Text(HoconValue? value, string name)
        {
            if (value is not (HoconScalar or null))
            {
                Error(value.At, $"'{name}' is {value.Kind}; copy its value from nodes.conf on another node");
            }

            return (value as HoconScalar)?.Text ?? "";
        }

        public long Number(HoconValue? value, string name, long unset)
        {
            if (value is null)
            {
                return unset;
            }

            if (value is HoconScalar scalar && long.TryParse(
                scalar.Text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= int.MaxValue)
            {
                return number;
            }

            Error(value.At, $"'{name}' is not a number; write one such as {Math.Max(unset, 1)}");
            return unset;
        }

        public TimeSpan Duration(HoconValue? value, string name, TimeSpan unset)
        {
            var span = unset;
            if (value is not null && (value is not HoconScalar scalar
                || HoconUnits.TryDuration(scalar.Text, null, out span).Length > 0))
            {
                Error(value.At, $"'{name}' is not a duration; write one with its unit, such as {HoconUnits.Show(unset)}");
            }

            return span;
        }

        public IPAddress? Address(HoconValue value)
        {
            if (value is HoconScalar scalar && AddressText.ParseWithZone(scalar.Text) is { } address)
            {
                return address;
            }

            Error(value.At, "the node's address is not an IP address; write one such as \"10.0.0.11\"");
            return null;
        }
    }
}
