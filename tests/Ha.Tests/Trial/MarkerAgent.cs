using Ha.Databases.Settings;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Tests.Trial;

/// <summary>ha:marker, an agent as somebody would add one: it keeps a file on one host, for programs that look whether
/// they are on the active one.</summary>
internal sealed class MarkerAgent(AgentContext around) : IResourceAgents
{
    /// <summary>All that the program needs to know of it.</summary>
    public static readonly BuiltInAgent Registration = new()
    {
        Metadata = new AgentMetadata
        {
            Agent = new AgentName("ha", null, "marker"),
            ShortDescription = "A file that is on one host",
            Parameters =
            [
                new AgentParameter { Name = "path", IsRequired = true, IsUnique = true, ShortDescription = "The file" },
                new AgentParameter { Name = "text", Default = "here", ShortDescription = "What is in it" },
            ],
            Actions =
            [
                new AgentAction { Name = "start", Timeout = TimeSpan.FromSeconds(5) },
                new AgentAction { Name = "stop", Timeout = TimeSpan.FromSeconds(5) },
                new AgentAction { Name = "monitor", Timeout = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromSeconds(1) },
            ],
        },
        Create = around => new MarkerAgent(around),
        Parser = new("HA2124", static (_, values) => Read(values).Errors),
        CheckFile = CheckFile,
        InspectHost = (parameters, _, _) => Task.FromResult(InspectHost(parameters.GetValueOrDefault("path") ?? "/")),
    };

    /// <inheritdoc/>
    public async Task<AgentResult> Run(AgentRequest request, CancellationToken cancel)
    {
        var (path, text, errors) = Read(request.Parameters);
        if (!errors.IsEmpty)
        {
            return AgentResult.Rejected(errors);
        }

        switch (request.Action)
        {
            case "start":
                await File.WriteAllTextAsync(path, text, cancel);
                return Done(0);
            case "stop":
                File.Delete(path);
                return Done(0);
            case "monitor" when !File.Exists(path):
                return Done(7);
            case "monitor":
                var isOurs = await File.ReadAllTextAsync(path, cancel) == text;
                await around.Facts.SetAttribute(
                    $"{Registration.Type}-note-" + request.ResourceId, isOurs ? null : $"somebody wrote into {path}", cancel);
                return Done(0);
            default:
                return Done(3);
        }
    }

    private static (string Path, string Text, ValueList<ParameterError> Errors) Read(ValueMap<string> values)
    {
        var from = new ParameterParser(values);
        from.Require("path", "set it to the file");
        return (from.Path("path") ?? "", from.Verbatim("text") ?? "here", from.Errors);
    }

    private static AgentResult Done(int code) => new(OperationStatus.Done, code, "", TimeSpan.Zero);

    private static void CheckFile(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var marker in DatabaseFileChecks.PrimitivesOf(configuration, Registration.Metadata.Agent))
        {
            if (marker.Parameters.FindFirst("path") is { Value: ['/', 't', 'm', 'p', '/', ..] } written)
            {
                DatabaseFileChecks.Warn(
                    "HA2199", written.Origin, $"'{marker.Id}': anybody can write into /tmp", "choose another folder", diagnostics);
            }
        }
    }

    private static ValueList<HostFinding> InspectHost(string path) => Directory.Exists(Path.GetDirectoryName(path) ?? "/")
        ? [] : [new HostFinding("HA2198", $"there is no folder for {path}", "make it")];
}
