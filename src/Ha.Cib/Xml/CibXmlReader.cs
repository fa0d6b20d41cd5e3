using System.Xml;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile.Tables;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Reads Pacemaker's CIB XML (schemas 1.0 to 3.10, and "none") into the CIB model. Legacy and modern names are
/// kept as written, and id-ref links are resolved. Based on Pacemaker Explained and the Pacemaker 3.0
/// schemas.</summary>
/// <remarks>The configuration section is loaded whole, because references may point forward. The status section, which
/// is most of a file, is processed one node at a time.</remarks>
public static class CibXmlReader
{
    // A parser message may quote the input, which can be very long.
    private const int MaxMessageCharacters = 256;

    private static readonly Version s_newestSchema = new(4, 0);

    /// <summary>Reads a CIB from untrusted input.</summary>
    /// <param name="stream">The XML. Its size is limited, and external entities are never loaded.</param>
    /// <param name="file">The file name to use in messages and source positions.</param>
    /// <param name="diagnostics">Receives errors, and warnings about ignored content.</param>
    /// <returns>Null if the input is not well-formed, is not a CIB, or exceeds a limit. After recoverable errors, the
    /// parts that could be read.</returns>
    public static Cib? Read(Stream stream, string file, DiagnosticList diagnostics)
    {
        if (stream.CanSeek && stream.Length == stream.Position)
        {
            diagnostics.Error("HA4001", new Position(file, 1, 1), "the file is empty", "use the output of 'cibadmin --query'");
            return null;
        }

        using var converted = stream.CanSeek ? ConvertUtf16ToUtf8(stream) : null;
        try
        {
            using var source = new CibXmlSource(converted ?? stream, file, diagnostics);
            return Read(source, file, diagnostics);
        }
        catch (XmlException e)
        {
            var at = new Position(file, Math.Max(1, e.LineNumber), Math.Max(1, e.LinePosition));
            var isNotXml = e.Message.StartsWith("Data at the root level", StringComparison.Ordinal) && e.LinePosition <= 1;
            diagnostics.Error("HA4001", at, isNotXml ? "this text is not XML" : MessageOf(e), !isNotXml ? ""
                : "use the output of 'cibadmin --query'. The output of 'crm configure show' or 'pcs config' cannot be read");
            return null;
        }
    }

    // Converts UTF-16 with a byte order mark, as saved by Windows, to UTF-8. The XML declaration is blanked out because
    // it names the original encoding. Returns null for other input.
    private static MemoryStream? ConvertUtf16ToUtf8(Stream stream)
    {
        var start = stream.Position;
        Span<byte> bom = stackalloc byte[2];
        var hasBom = stream.ReadAtLeast(bom, 2, throwOnEndOfStream: false) == 2
            && bom is [0xff, 0xfe] or [0xfe, 0xff] && stream.Length - start < 2L * CibXmlSource.MaxCharacters;
        stream.Position = start;
        if (!hasBom)
        {
            return null;
        }

        var bytes = new byte[stream.Length - start];
        stream.ReadExactly(bytes);
        var text = BomText.Of(bytes);
        var end = text.StartsWith("<?xml", StringComparison.Ordinal) ? text.IndexOf("?>", StringComparison.Ordinal) + 2 : 0;
        return new MemoryStream(System.Text.Encoding.UTF8.GetBytes(new string(' ', end) + text[end..]));
    }

    private static Cib? Read(CibXmlSource source, string file, DiagnosticList diagnostics)
    {
        var root = source.OpenRoot();
        if (root.Name != "cib")
        {
            diagnostics.Error("HA4003", new Position(file, root.Origin.Line, root.Origin.Column),
                $"the root element is {root}, not a <cib>", "use the output of 'cibadmin --query'");
            return null;
        }

        CheckSchema(root, diagnostics);
        if (ReadContent(source, root, new CibScope(diagnostics)) is not { } cib)
        {
            return null;
        }

        source.Finish();
        return CibXmlChecks.Check(cib.Configuration, diagnostics) ? PacemakerView.WithBuiltInAgents(cib) : null;
    }

    /// <summary>Reads a CIB from a string.</summary>
    public static Cib? Read(string text, string file, DiagnosticList diagnostics)
    {
        using var stream = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text));
        return Read(stream, file, diagnostics);
    }

    // An unknown schema is only a warning: the known parts of the document are still read.
    private static void CheckSchema(CibElement root, DiagnosticList diagnostics)
    {
        var schema = root["validate-with"] ?? "none";
        var version = schema.StartsWith("pacemaker-", StringComparison.Ordinal) ? schema["pacemaker-".Length..] : "";
        var isKnown = schema == "none"
            || (Version.TryParse(version, out var parsed) && parsed.Major is >= 1 and <= 4 && parsed <= s_newestSchema);
        if (!isKnown)
        {
            diagnostics.Warning("HA4005", new Position(root.Origin.File, root.Origin.Line, root.Origin.Column),
                $"the schema '{schema}' is unknown, so only the known elements are read", "schemas from pacemaker-1.0 to pacemaker-4.0 are supported");
        }
    }

    // Returns null, after adding an error, if the configuration is too large.
    private static Cib? ReadContent(CibXmlSource source, CibElement root, CibScope scope)
    {
        var configuration = Configuration.Empty;
        var status = StatusOf(scope, root);
        var isEmpty = source.IsEmpty;
        while (!isEmpty && source.OpenNext(0) is { } section)
        {
            switch (section.Name)
            {
                case "configuration":
                    var left = CibSizeChecks.MaxElements;
                    if (source.ReadDescendants(section, ref left) is { } tooMuch)
                    {
                        CibSizeChecks.ReportTooManyElements(tooMuch, scope.Diagnostics);
                        return null;
                    }

                    configuration = ConfigurationOf(scope, section);
                    break;
                case "status":
                    status = ReadStatus(source, scope, configuration, status);
                    break;
                default:
                    scope.Warning("HA4015", source.ReadDescendants(section), "this element is not valid inside <cib> and is ignored");
                    break;
            }
        }

        return new Cib
        {
            Configuration = configuration,
            Status = status,
            ImportedAttributes = ValueMap<string>.Of(root.Attributes),
        };
    }

    private static Configuration ConfigurationOf(CibScope scope, CibElement element)
    {
        scope.Index(element);
        scope.ExpectChildren(element, "crm_config", "nodes", "resources", "constraints", "op_defaults", "rsc_defaults",
            "fencing-topology", "tags", "alerts", "acls");
        var resources = element.Child("resources");
        var properties = AttributeSetXml.Read(scope, element.Child("crm_config"), "cluster_property_set");
        if (element.Child("acls") is { Children.Count: > 0 } acls
            && AccessXml.Read(scope, acls, properties.EffectiveValue("enable-acl")).ToList() is { Count: > 0 } access)
        {
            properties = properties.Add(AttributeSet.Of("access-roles", access));
        }

        var configuration = new Configuration
        {
            Properties = properties,
            Nodes = ClusterXml.Nodes(scope, element.Child("nodes")),
            Resources = ResourceXml.Read(scope, resources),
            Templates = ResourceXml.ReadTemplates(scope, resources),
            Constraints = ConstraintSection.Known.Read(scope, element.Child("constraints")),
            ResourceDefaults = AttributeSetXml.Read(scope, element.Child("rsc_defaults"), "meta_attributes"),
            OperationDefaults = AttributeSetXml.Read(scope, element.Child("op_defaults"), "meta_attributes"),
            FencingLevels = ClusterXml.FencingLevels(scope, element.Child("fencing-topology")),
            Tags = ClusterXml.Tags(scope, element.Child("tags")),
            Alerts = ClusterXml.Alerts(scope, element.Child("alerts")),
        };
        return configuration with { ClusterName = configuration.Property("cluster-name") ?? "" };
    }

    // The cluster-wide status (quorum and DC) is stored in attributes of the root element.
    private static Status StatusOf(CibScope scope, CibElement root) => new()
    {
        HasQuorum = scope.Boolean(root, "have-quorum"),
        CoordinatorId = root["dc-uuid"] is { Length: > 0 } coordinator ? coordinator : null,
    };

    private static Status ReadStatus(
        CibXmlSource source, CibScope scope, Configuration configuration, Status status)
    {
        if (source.IsEmpty)
        {
            return status;
        }

        var names = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var node in configuration.Nodes)
        {
            names.TryAdd(node.Id, node.Name);
        }

        var states = new List<NodeState>();
        var tickets = new List<Ticket>();
        while (source.OpenNext(1) is { } element)
        {
            source.ReadDescendants(element);
            switch (element.Name)
            {
                case "node_state":
                    states.Add(StatusXml.NodeOf(scope, element, names.GetValueOrDefault));
                    break;
                case "tickets":
                    tickets.AddRange(StatusXml.TicketsOf(scope, element));
                    break;
                default:
                    scope.Warning("HA4015", element, "this element is not valid inside <status> and is ignored");
                    break;
            }
        }

        return status with { Nodes = states.ToValueList(), Tickets = tickets.ToValueList() };
    }

    // Strips the position from the end of the XmlException message, because the diagnostic already has it.
    private static string MessageOf(XmlException e)
    {
        var message = e.Message;
        var position = message.LastIndexOf(" Line ", StringComparison.Ordinal);
        var text = position > 0 ? message[..position] : message;
        return text.Contains("DTD", StringComparison.Ordinal)
            ? "a document type declaration (DTD) is not allowed in a CIB, because a DTD could read files or expand without limit"
            : text.Length > MaxMessageCharacters ? string.Concat(text.AsSpan(0, MaxMessageCharacters), "...") : text;
    }
}
