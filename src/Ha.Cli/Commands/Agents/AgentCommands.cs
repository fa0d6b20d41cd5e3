using System.CommandLine;
using Ha.Api;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Help;
using Ha.Cli.Commands.Recipes;
using Ha.Cli.Commands.Service;
using Ha.Daemon;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Agents;

/// <summary>The <c>ha agent list</c> and <c>ha agent describe</c> commands, for the agents on this host.</summary>
internal static class AgentCommands
{
    // A description costs one run of the agent, so long lists have none.
    private const int MaxDescribed = 12;

    private static readonly string[] s_unitDirectories =
        ["/etc/systemd/system", "/run/systemd/generator", "/usr/lib/systemd/system", "/lib/systemd/system"];

    public static Command Create() => new("agent", "List and describe resource agents and fence agents") { List(), Describe() };

    private static Option<string> Config() =>
        new("--config") { Description = $"Look for agents in the directories that this node.conf file sets (default: {NodeFile.DefaultPath})" };

    private static Command List()
    {
        var filter = new Argument<string?>("filter")
        {
            Description = "List only agents whose name contains this text, such as fence_, ocf:heartbeat, systemd: or sql (default: all agents except systemd units)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var config = Config();
        var command = new Command("list", "List the agents that are installed on this host") { filter, config };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, part) = (CommandRoot.InvocationOf(parsed), parsed.GetValue(filter));
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            if (settings is null)
            {
                return code;
            }

            var agents = Installed(settings).Where(agent => part is null
                ? agent.Class != "systemd" : NameOf(agent).Contains(part, StringComparison.OrdinalIgnoreCase)).ToList();
            var descriptions = AgentInspection.DescriptionsOf(settings);
            var listed = new List<ListedAgentReply>();
            foreach (var agent in agents)
            {
                var known = agent.Class == "ha" || (agents.Count <= MaxDescribed && agent.Class != "systemd")
                    ? await descriptions.Describe(agent, AgentDescriptions.DefaultTimeout, cancel)
                        as AgentDescription.Known : null;
                var kind = agent.Class == "ha" ? "built-in" : agent.IsFencing ? "fence" : agent.Class;
                listed.Add(new ListedAgentReply(NameOf(agent), kind, OneLine(known?.Metadata.ShortDescription ?? "")));
            }

            call.Print(new AgentsReply(listed), SetupJson.Default.AgentsReply, reply =>
                string.Concat(reply.Agents.Select(one => $"{one.Name,-32} {one.Description}".TrimEnd() + "\n")));
            call.Note(listed.Count == 0
                ? $"No installed agent matches. {HowToInstall(Distribution.Host, part ?? "")}"
                : "Run 'ha agent describe AGENT' for parameters and an example. Any systemd unit can be used as systemd:UNIT.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static string HowToInstall(Distribution host, string name)
    {
        static AgentName Fence(string type) => new(AgentName.FencingClass, null, type);
        var agent = AgentName.TryParse(name, out var written) ? written! : Fence(name);
        return host.InstallAgent(agent) is { } install ? $"To install its package, {install}."
            : $"For most OCF agents, {host.Install(host.Packages.ResourceAgents)}. "
                + $"For a fence agent such as fence_ipmilan, {host.InstallAgent(Fence("fence_ipmilan"))}.";
    }

    private static Command Describe()
    {
        var name = new Argument<string>("agent") { Description = "The agent, such as ha:vip, ocf:heartbeat:Filesystem, systemd:nginx or fence_ipmilan" };
        var config = Config();
        var command = new Command("describe", "Show an agent's parameters, and an example for cluster.conf") { name, config };
        command.SetAction(async (parsed, cancel) =>
        {
            var (call, text) = (CommandRoot.InvocationOf(parsed), parsed.GetRequiredValue(name));
            var (code, settings) = RunCommand.ReadSettings(call, parsed.GetValue(config));
            return settings is null ? code : await Describe(call, text, settings, cancel);
        });
        return command;
    }

    private static async Task<int> Describe(
        Invocation call, string name, NodeSettings settings, CancellationToken cancel)
    {
        var installed = Installed(settings);
        var similar = installed
            .Where(one => string.Equals(one.Type, name, StringComparison.OrdinalIgnoreCase)).ToList();
        if (similar.Count > 1)
        {
            return call.Fail(ExitCode.Usage, $"Several agents are named '{UserText.Printable(name)}'. Use one of {string.Join(", ", similar.Select(NameOf))}.");
        }

        var agent = similar.Count == 1 ? similar[0] : AgentName.TryParse(name, out var written) ? written : null;
        var description = agent is null ? null
            : await AgentInspection.DescriptionsOf(settings).Describe(agent, AgentDescriptions.DefaultTimeout, cancel);
        if (description is not AgentDescription.Known && agent is { Class: "systemd" } && installed.Contains(agent))
        {
            // A unit has no parameters, so its file is enough when systemd is not running.
            description = new AgentDescription.Known(new AgentMetadata { Agent = agent });
        }

        switch (description)
        {
            case AgentDescription.Known known:
                call.Print(ReplyOf(known.Metadata), SetupJson.Default.AgentReply, Text);
                return ExitCode.Ok;
            case AgentDescription.Unreadable unreadable:
                return call.Fail(ExitCode.Failed, $"Cannot read the metadata of {UserText.Printable(name)}: {unreadable.Reason}");
            default:
                var meant = name.Length > UserText.MaxNameLength ? "" : Suggestion.For(name, installed.Select(NameOf));
                return call.Fail(
                    ExitCode.NoSuchObject,
                    $"The agent '{UserText.Printable(name)}' is not installed on this host{(meant.Length > 0 ? $" ({meant})" : "")}. Run 'ha agent list' to see the installed agents. "
                        + HowToInstall(Distribution.Host, name));
        }
    }

    private static AgentReply ReplyOf(AgentMetadata metadata)
    {
        var required = AgentSnippet.Required(metadata.Parameters, metadata.Agent.IsFencing).ToList();
        var parameters = metadata.Parameters
            .Where(one => one is { IsDeprecated: false, ReplacedBy: null } && !(metadata.Agent.IsFencing && one.Name == "action"))
            .Select(one => new AgentParameterReply(
                one.Name, one.Type, required.Contains(one), one.Default is { Length: > 0 } ? one.Default : null,
                [.. one.Words],
                OneLine(one.ShortDescription)))
            .OrderByDescending(one => one.Required);
        var description = metadata.Agent.Class == "systemd"
            ? "A systemd unit. Disable it on every node, so that only the cluster starts it" : metadata.ShortDescription;
        return new AgentReply(NameOf(metadata.Agent), OneLine(description), [.. parameters], AgentSnippet.Of(metadata));
    }

    private static string Text(AgentReply agent)
    {
        static string Facts(AgentParameterReply one) => string.Join(", ", new[]
        {
            one.Required ? "required" : "",
            one.Values.Count > 0 ? string.Join(" | ", one.Values)
                : one.Type switch { "string" => "", "second" => "duration in seconds", _ => one.Type },
            one.Default is null ? "" : $"default: {one.Default}",
        }.Where(fact => fact.Length > 0));
        var rows = agent.Parameters.Select(one =>
            (one.Name, Facts(one) is { Length: > 0 } facts ? $"{one.Description} ({facts})" : one.Description));
        var hint = agent.Snippet.Contains(RecipeDraft.Placeholder, StringComparison.Ordinal) ? $" (replace each {RecipeDraft.Placeholder})" : "";
        return $"{agent.Name}{(agent.Description.Length > 0 ? $": {agent.Description}" : "")}\n"
            + $"{HelpText.Table("Parameters", [.. rows])}\nExample for cluster.conf{hint}:\n\n{agent.Snippet}";
    }

    private static string OneLine(string text) =>
        string.Join(' ', text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries));

    private static string NameOf(AgentName agent) => agent.IsFencing ? agent.Type : agent.ToString();

    private static List<AgentName> Installed(NodeSettings settings) =>
    [
        .. BuiltInAgents.Catalog.Metadata.Select(one => one.Agent),
        .. from provider in Entries(Path.Combine(settings.OcfRoot, "resource.d"), "*")
           from path in Entries(provider, "*").Where(IsProgram)
           select new AgentName("ocf", Path.GetFileName(provider), Path.GetFileName(path)),
        // The programs that are left out belong to other cluster managers, and are not agents.
        .. Entries(settings.FenceDirectory, "fence_*").Where(IsProgram).Select(path => Path.GetFileName(path))
            .Except(["fence_ack_manual", "fence_legacy", "fence_tool", "fence_virtd"])
            .Select(name => new AgentName(AgentName.FencingClass, null, name)),
        .. s_unitDirectories.SelectMany(directory => Entries(directory, "*.service"))
            .Select(path => Path.GetFileNameWithoutExtension(path)).Where(name => !name.EndsWith('@'))
            .Distinct().Order(StringComparer.Ordinal).Select(name => new AgentName("systemd", null, name)),
    ];

    private static bool IsProgram(string path) =>
        FileStat.OfTarget(path) is { Kind: FileKind.File } file && (file.Mode & UnixFileMode.UserExecute) != 0;

    // The default enumeration options skip hidden and inaccessible entries.
    private static IEnumerable<string> Entries(string directory, string pattern) => Directory.Exists(directory)
        ? Directory.EnumerateFileSystemEntries(directory, pattern, new EnumerationOptions())
            .Order(StringComparer.Ordinal)
        : [];
}
