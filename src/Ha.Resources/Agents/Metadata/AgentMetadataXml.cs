using System.Xml;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Metadata;

/// <summary>Parses an agent's metadata XML. DTDs are ignored and entities are not resolved, which prevents external
/// entity and entity expansion attacks. Sources: OCF resource agent API 1.1 (ra-api-1.1.rng), and the fence agents'
/// extensions to it.</summary>
public static class AgentMetadataXml
{
    /// <summary>The maximum length of a metadata document. The largest known one is 13 KB.</summary>
    public const int MaxCharacters = 1024 * 1024;

    private const int MaxDepth = 16;
    private const int MaxItems = 2000;
    private const string Root = "resource-agent";

    private static readonly XmlReaderSettings s_settings = new()
    {
        DtdProcessing = DtdProcessing.Ignore,
        XmlResolver = null,
        MaxCharactersInDocument = MaxCharacters,
        MaxCharactersFromEntities = 1024,
        IgnoreComments = true,
        IgnoreProcessingInstructions = true,
    };

    /// <summary>Parses a metadata document.</summary>
    /// <returns>False, with an error message, if it is invalid. Never throws.</returns>
    public static bool TryRead(AgentName agent, string text, out AgentMetadata? metadata, out string error)
    {
        metadata = null;
        try
        {
            var start = text.TrimStart('\uFEFF', ' ', '\n', '\r', '\t');
            using var reader = XmlReader.Create(new StringReader(start), s_settings);
            var draft = new Draft(agent);
            error = Walk(reader, draft);
            metadata = error.Length == 0 ? draft.Finish() : null;
        }
        catch (XmlException e)
        {
            error = $"line {e.LineNumber}: {SafeText.Of(e.Message)}";
        }

        return error.Length == 0;
    }

    private static string Walk(XmlReader reader, Draft draft)
    {
        var parents = new Stack<string>();
        while (reader.Read())
        {
            if (reader.NodeType == XmlNodeType.EndElement)
            {
                parents.Pop();
                continue;
            }

            if (reader.NodeType is XmlNodeType.Text or XmlNodeType.CDATA && parents.TryPeek(out var element))
            {
                draft.TakeText(element, parents.ElementAtOrDefault(1), reader.Value.Trim());
            }

            if (reader.NodeType != XmlNodeType.Element)
            {
                continue;
            }

            if (parents.Count >= MaxDepth)
            {
                return $"XML elements are nested more than {MaxDepth} levels deep";
            }

            if (parents.Count == 0 && reader.LocalName != Root)
            {
                return $"the root element is {SafeText.Of(reader.LocalName)}, not {Root}";
            }

            draft.Take(reader, parents.TryPeek(out var parent) ? parent : "");
            if (draft.Count > MaxItems)
            {
                return $"the XML has more than {MaxItems} parameters, allowed values and actions in total";
            }

            if (!reader.IsEmptyElement)
            {
                parents.Push(reader.LocalName);
            }
        }

        return "";
    }

    /// <summary>Accumulates the parameters and actions while the document is parsed.</summary>
    private sealed class Draft(AgentName agent)
    {
        private readonly List<AgentParameter> _parameters = [];
        private readonly List<AgentAction> _actions = [];
        private readonly Dictionary<string, string> _replacedBy = new(StringComparer.Ordinal);
        private string _description = "";
        private Version? _ocfVersion;
        private int _words;

        public int Count => _parameters.Count + _actions.Count + _words;

        public void TakeText(string element, string? owner, string text)
        {
            if (element == "shortdesc")
            {
                Describe(owner, text);
            }
            else if (element == "version" && owner == Root && Version.TryParse(text, out var version))
            {
                _ocfVersion = version;
            }
        }

        // Of descriptions in several languages, the first is kept.
        private void Describe(string? owner, string text)
        {
            if (owner == Root && _description.Length == 0)
            {
                _description = text;
            }
            else if (owner == "parameter")
            {
                Change(one => one.ShortDescription.Length > 0 ? one : one with { ShortDescription = text });
            }
        }

        public void Take(XmlReader reader, string parent)
        {
            switch (parent, reader.LocalName)
            {
                case ("", Root):
                    Describe(Root, reader.GetAttribute("shortdesc") ?? "");
                    break;
                case ("parameters", "parameter") when reader.GetAttribute("name") is { Length: > 0 } name:
                    Begin(reader, name);
                    break;
                case ("parameter", "content"):
                    Change(parameter => parameter with
                    {
                        Type = reader.GetAttribute("type") ?? "string",
                        Default = reader.GetAttribute("default") is { Length: > 0 } text ? text : null,
                    });
                    break;
                case ("content", "option") when reader.GetAttribute("value") is { } word:
                    _words++;
                    Change(parameter => parameter with { Words = parameter.Words.Add(word) });
                    break;
                case ("parameter", "deprecated"):
                    Change(parameter => parameter with { IsDeprecated = true });
                    break;
                case ("deprecated", "replaced-with") when reader.GetAttribute("name") is { Length: > 0 } other:
                    Change(parameter => parameter with { ReplacedBy = other });
                    break;
                case ("actions", "action") when reader.GetAttribute("name") is { Length: > 0 } name:
                    _actions.Add(new AgentAction
                    {
                        Name = name,
                        Timeout = Span(reader.GetAttribute("timeout")),
                        Interval = Span(reader.GetAttribute("interval")),
                        Role = reader.GetAttribute("role"),
                    });
                    break;
            }
        }

        public AgentMetadata Finish() => new()
        {
            Agent = agent,
            ShortDescription = _description,
            OcfVersion = _ocfVersion,
            Parameters = _parameters
                .DistinctBy(parameter => parameter.Name, StringComparer.Ordinal)
                .Select(parameter => parameter with
                {
                    ReplacedBy = parameter.ReplacedBy ?? _replacedBy.GetValueOrDefault(parameter.Name),
                })
                .ToValueList(),
            Actions = _actions.ToValueList(),
        };

        private void Begin(XmlReader reader, string name)
        {
            // In fence agent metadata, a new parameter names the parameter that it replaces in its "obsoletes"
            // attribute.
            if (reader.GetAttribute("obsoletes") is { Length: > 0 } old)
            {
                _replacedBy[old] = name;
            }

            _parameters.Add(new AgentParameter
            {
                Name = name,
                IsRequired = BooleanText.IsTrue(reader.GetAttribute("required")),
                IsUnique = BooleanText.IsTrue(reader.GetAttribute("unique"))
                    || reader.GetAttribute("unique-group") is { Length: > 0 },
                IsReloadable = BooleanText.IsTrue(reader.GetAttribute("reloadable")),
                IsDeprecated = BooleanText.IsTrue(reader.GetAttribute("deprecated")),
                IsPrivate = SecretChecks.IsSecret(name),
            });
        }

        private void Change(Func<AgentParameter, AgentParameter> change)
        {
            if (_parameters.Count > 0)
            {
                _parameters[^1] = change(_parameters[^1]);
            }
        }

        // Parses durations such as 20s, 20 or 500ms. An unparsable value is ignored, because these values are only
        // recommendations.
        private static TimeSpan? Span(string? text) => HoconUnits.Duration(text, "s");
    }
}
