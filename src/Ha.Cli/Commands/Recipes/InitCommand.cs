using System.CommandLine;
using System.Net;
using Ha.Api;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Config;
using Ha.Cli.Commands.Service;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.Metadata;
using Ha.Resources.Agents.Vip.Provider;
using Ha.Resources.Linux;
using Ha.Resources.Watchdog;

namespace Ha.Cli.Commands.Recipes;

/// <summary>The <c>ha init</c> command, which writes a first cluster.conf for this cluster and lists the remaining
/// steps. It does not change the cluster.</summary>
internal sealed class InitCommand
{
    private readonly Argument<string> _recipe = new("recipe")
    {
        Description = $"The recipe (configuration template) for the kind of service: {string.Join(", ", Recipe.All.Select(one => one.Name))}. Omit it to list the recipes",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _address = new("--address") { Description = "Use this virtual IP, such as 10.0.0.100 or 10.0.0.100/24", HelpName = "IP" };
    private readonly Option<string?> _provider = new("--provider")
    {
        Description = $"Move the virtual IP as a floating IP of this hosting provider: {string.Join(", ", ProviderSettings.Shipped)}, or the absolute path of your own program",
        HelpName = "NAME",
    };

    private readonly Option<string?> _unit = new("--unit")
    {
        Description = "Add this systemd unit, such as nginx, to the generated configuration as a resource (only for 'ha init service', 'haproxy', 'container', 'application', 'drbd' and 'shared-disk')",
    };

    private readonly Option<ushort?> _port = new("--port") { Description = "Check the unit's service on this TCP port" };
    private readonly Option<string?> _http = new("--http") { Description = "Check the unit's service by requesting this path, such as /healthz, on --port or port 80", HelpName = "PATH" };
    private readonly Option<bool> _add = new("--add") { Description = "Add the service to the existing file, and keep everything else in it" };
    private readonly Option<string?> _name = new("--name") { Description = "With --add, the name of the new resource (default: its unit or its recipe)" };

    private readonly Option<string[]> _parameters = new("--param")
    {
        Description = "Set a parameter of the generated database, virtual machine or storage resource, such as fstype=xfs (repeatable)",
        HelpName = "NAME=VALUE",
    };

    private readonly Option<string?> _fence = new("--fence")
    {
        Description = $"Use this fence agent, or 'watchdog' for watchdog fencing, or 'none' to disable fencing in a test cluster (default: {RecipeFencing.DefaultAgent})",
        HelpName = "AGENT",
    };

    private readonly Option<string[]> _fenceParameters = new("--fence-param")
    {
        Description = "Set a parameter of the fence agent for all nodes or for one, such as username=admin, n1:ip=10.9.0.11 or n1:plug=3 (repeatable)",
        HelpName = "[NODE:]NAME=VALUE",
    };

    private readonly Option<string?> _store = new("--witness-store")
    {
        Description = "Let a record in this S3 bucket decide which of two nodes continues, such as https://s3.eu-central-1.amazonaws.com/BUCKET",
        HelpName = "URL",
    };

    private readonly Option<string?> _output = new("--out") { Description = $"Write the configuration to this file. An existing file is saved with a suffix such as .old1 (default: {ClusterFileInput.DefaultPath})" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Print the file instead of writing it" };

    public static Command Create()
    {
        var init = new InitCommand();
        init._recipe.AcceptKeywords([.. Recipe.All.Select(one => one.Name)]);
        var command = new Command("init", "Create a commented cluster.conf for a common service")
        {
            init._recipe, init._address, init._unit, init._parameters, init._fence, init._fenceParameters, init._output,
            init._provider, init._port, init._http, init._add, init._name, init._store, init._dryRun,
        };
        command.SetAction(init.Run);
        return command;
    }

    private async Task<int> Run(ParseResult parsed, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        if (Recipe.All.FirstOrDefault(one => one.Name == parsed.GetValue(_recipe)) is not { } recipe)
        {
            call.Print(
                new RecipesReply([.. Recipe.All.Select(one => new RecipeReply(one.Name, one.Summary))]),
                SetupJson.Default.RecipesReply,
                reply => string.Concat(reply.Recipes.Select(one => $"{one.Name,-13}{one.Description}\n"))
                    + "\nRun 'ha init RECIPE --dry-run' to preview the cluster.conf for one of the services above, or 'ha init --help' for the options.\n");
            return ExitCode.Ok;
        }

        using var client = call.Connect();
        var (_, cib, error) = await client.ReadCib(cancel);
        if (cib is null)
        {
            return call.Fail(error!.Code != ExitCode.Unreachable ? error : error with
            {
                Text = "'ha init' needs the names of the nodes, but the ha daemon is not running. Create the cluster first with 'ha cluster make', or run 'systemctl start ha'.",
            });
        }

        var (code, settings) = RunCommand.ReadSettings(call, null);
        if (settings is null)
        {
            return code;
        }

        var request = await RecipeDatabases.Complete(
            WithDrbdDevice(RequestOf(parsed, recipe, cib, settings)), new HostReader(), cancel);
        if (Mistake(parsed, request) is { } mistake)
        {
            return call.Fail(ExitCode.Usage, mistake);
        }

        var agent = new AgentName(AgentName.FencingClass, null, request.Fence ?? RecipeFencing.DefaultAgent);
        var described = request.Fence is "none" or "watchdog" ? null
            : await AgentInspection.DescriptionsOf(settings).Describe(agent, AgentDescriptions.DefaultTimeout, cancel);
        return Write(
            call, parsed, request with { FenceMetadata = (described as AgentDescription.Known)?.Metadata },
            cib, settings);
    }

    private RecipeRequest RequestOf(ParseResult parsed, Recipe recipe, Cib cib, NodeSettings settings)
    {
        var configured = cib.Configuration.Nodes.Where(node => node.Kind == NodeKind.Member).ToList();
        var members = MemberList.Of(cib.Configuration)
            ?? (settings.IsEmbedded && configured.Count == 0
                ? EngineFiles.Of(settings).ReadNodes(out _)?.ToMembers() : null);
        var listed = members is null ? configured : [];
        var names = members?.Members.Select(member => member.Name)
            ?? (listed.Count > 0 ? listed.Select(node => node.Name) : cib.Status.Nodes.Select(node => node.Name));
        return new RecipeRequest(
            recipe, cib.Configuration.ClusterName is { Length: > 0 } name ? name : recipe.Name,
            [.. names.Except(Witnesses.Of(cib.Configuration))])
        {
            ListedNodes = listed,
            Witnesses = Witnesses.Of(cib.Configuration).Count,
            Watchdog = WatchdogDrivers.OfHost.ChoiceFor(WatchdogDriverRules.FirstDevice),
            Address = parsed.GetValue(_address),
            Provider = parsed.GetValue(_provider),
            Unit = parsed.GetValue(_unit),
            Port = parsed.GetValue(_port),
            HttpPath = parsed.GetValue(_http),
            AddedName = !parsed.GetValue(_add) ? null
                : parsed.GetValue(_name) ?? parsed.GetValue(_unit)?.Split('.')[0].Replace('@', '-') ?? recipe.Name,
            Parameters = Parameters(parsed, _parameters),
            Store = parsed.GetValue(_store),
            Fence = KeywordText.Parse(parsed.GetValue(_fence), "none", "watchdog") ?? parsed.GetValue(_fence),
            FenceParameters = Parameters(parsed, _fenceParameters),
        };
    }

    // Takes the device from this host's drbd.conf, unless it was given.
    private static RecipeRequest WithDrbdDevice(RecipeRequest request) =>
        StorageRecipes.UsesDrbd(request) && DrbdConfiguration.Read(new HostReader(), DrbdConfiguration.DefaultPath)
            .Device(request.Parameter("drbd_resource") ?? StorageRecipes.DefaultDrbdResource) is { } device
            ? request with { Parameters = [new(null, "device", device), .. request.Parameters] } : request;

    private static List<RecipeParameter> Parameters(ParseResult parsed, Option<string[]> option) =>
        [.. (parsed.GetValue(option) ?? []).Select(RecipeParameter.Parse).OfType<RecipeParameter>()];

    private string? Mistake(ParseResult parsed, RecipeRequest request)
    {
        var texts = (parsed.GetValue(_parameters) ?? []).Concat(parsed.GetValue(_fenceParameters) ?? []);
        return request switch
        {
            { Nodes.Count: 0 } => "The ha daemon does not know of any nodes that can run resources yet. Run 'ha status' to see why.",
            _ when texts.FirstOrDefault(text => RecipeParameter.Parse(text) is null) is { } text =>
                $"'{UserText.Printable(text)}' is not in the form NAME=VALUE, which --param and --fence-param require.",
            _ when request.Parameters.FirstOrDefault(one => one.Node is not null) is { } limited =>
                $"--param applies to all nodes, so it does not take the node prefix '{UserText.Printable(limited.Node!)}:'. Use the form NAME=VALUE.",
            _ when request.FenceParameters.FirstOrDefault(one => one.Node is { } node && !request.Nodes.Contains(node))
                is { } stray =>
                $"--fence-param names the unknown node '{UserText.Printable(stray.Node!)}'. The nodes are {string.Join(", ", request.Nodes)}.",
            { Address: { } address } when !IsAddress(address) =>
                $"--address '{UserText.Printable(address)}' is not an IP address. Use a form such as 10.0.0.100 or 10.0.0.100/24.",
            { Provider: { } provider } when !ProviderSettings.IsProvider(provider) =>
                $"--provider '{UserText.Printable(provider)}' is not a known provider. Use {string.Join(", ", ProviderSettings.Shipped)}, or the absolute path of a program.",
            { Provider: not null, Address: null } => "--provider needs the floating IP. Add --address IP.",
            { Port: 0 } => "--port must be from 1 to 65535.",
            { HttpPath: { } path } when !path.StartsWith('/') || !HttpProbe.IsSafe(path) => "--http needs a path that starts with /, in ASCII and without spaces.",
            { Unit: null, Recipe.HasUnit: false } and not { Port: null, HttpPath: null } => "--port and --http describe the check of a systemd unit, and this configuration has none.",
            { AddedName: null } when parsed.GetValue(_name) is not null => "--name applies only with --add.",
            { Store: { } url } when StoreAddress.Parse(url, out var why) is null => $"--witness-store is invalid, because {why}.",
            { Store: not null } and not { Nodes.Count: 2, Witnesses: 0, AddedName: null, Fence: not "none" } =>
                "--witness-store needs a new file for exactly two nodes, with fencing and without a witness node.",
            { Recipe.Name: ApplicationRecipe.Name } and ({ Unit: null } or { Address: null }) =>
                "'ha init application' needs the application's --unit and its --address.",
            { AddedName: not null, Recipe: { IsStorage: true } or { Name: ApplicationRecipe.Name } } =>
                $"--add does not support storage. Print the recipe with 'ha init {request.Recipe.Name} --dry-run', and copy its resources.",
            { AddedName: not null } and not { Fence: null, FenceParameters.Count: 0 } => "--add keeps the file's fencing, so it takes neither --fence nor --fence-param.",
            { Address: not null, Recipe.Name: "vm" } => "'ha init vm' does not take --address, because the guest keeps its own address when it moves.",
            { Unit: not null, Recipe: { HasUnit: false, Name: not ("drbd" or "shared-disk" or ApplicationRecipe.Name) } } =>
                $"'ha init {request.Recipe.Name}' does not take --unit, because the cluster starts this resource without a systemd unit.",
            { Parameters.Count: > 0, Recipe.HasUnit: true } => $"'ha init {request.Recipe.Name}' does not take --param, because its resource is a systemd unit, which has no parameters.",
            { Unit: { } unit } when unit.Length == 0 || !unit.All(one => char.IsAsciiLetterOrDigit(one) || "@_.-\\".Contains(one)) =>
                $"--unit '{UserText.Printable(unit)}' is not the name of a systemd unit.",
            { Fence: "watchdog", HasThirdVote: false } =>
                "Watchdog fencing needs at least three nodes, or --witness-store. Add a witness (a node that only votes) with 'ha node add --witness', or choose a fence agent from 'ha agent list fence_'.",
            { Fence: StorageFencing.ScsiAgent or StorageFencing.MultipathAgent } when request.FenceParameters.Any(
                one => one is { Node: not null, Name: not "plug" } or { Node: null, Name: "plug" or "key" }) =>
                $"A --fence-param has the wrong form for {request.Fence}. Give each node's reservation key as NODE:plug=KEY (the agent's 'plug' parameter holds the key). "
                    + "Give every other parameter as NAME=VALUE, without NODE:, because all nodes use the same disks.",
            { Fence: StorageFencing.ScsiAgent or StorageFencing.MultipathAgent }
                when request.Nodes.Count + request.Witnesses < 3 =>
                $"{request.Fence} only cuts a node off from the disks, so it also needs watchdog fencing, and that needs at least three nodes. Add a witness (a node that only votes) with 'ha node add --witness'.",
            { Fence: SbdReport.Agent } when request.FenceParameters.Any(one => one is { Node: not null, Name: not "plug" }) =>
                "With SBD, all nodes use the same disks, so --fence-param accepts a NODE: prefix only for the parameter 'plug' (the name of the node's SBD slot). Remove the prefix from the other parameters.",
            { Fence: "none" or "watchdog", FenceParameters.Count: > 0 } => $"--fence {request.Fence} does not take --fence-param, because it uses no fence agent.",
            { Fence: { } agent and not ("none" or "watchdog") } when !agent.StartsWith("fence_", StringComparison.Ordinal) || NameChecks.Problem(agent) is not null =>
                $"--fence '{UserText.Printable(agent)}' is not a fence agent. Use a name from 'ha agent list fence_', 'watchdog' or 'none'.",
            { Recipe.IsStorage: true } => StorageRecipes.Mistake(request),
            { Recipe.Name: ApplicationRecipe.Name } => StorageRecipes.Mistake(ApplicationRecipe.StorageOf(request)),
            _ => null,
        };
    }

    private static bool IsAddress(string text) => AddressText.ParseWithPrefix(text) is not null;

    private static (string? Text, string Error) Added(string path, RecipeRequest request, RecipeDraft draft, Cib cib) =>
        NameLookup.AllResources(cib.Configuration).Any(one => one.Id == request.AddedName)
            ? (null, $"the cluster already has a resource {request.AddedName}. Choose another name with --name")
        : RegularFile.Read(path, CibCodec.MaxChangeBytes, out var file) is [_, ..] error
            ? (null, $"it cannot be read ({error}). Get the cluster's configuration with 'ha config show --out {path}'")
        : RecipeAddition.To(file!.Bytes, request, draft);

    private int Write(Invocation call, ParseResult parsed, RecipeRequest request, Cib cib, NodeSettings settings)
    {
        var (draft, path) = (new RecipeDraft(), parsed.GetValue(_output) ?? ClusterFileInput.DefaultPath);
        var (isDryRun, isNew) = (parsed.GetValue(_dryRun), request.AddedName is null);
        var (text, refusal) = isNew ? (RecipeFile.Of(request, draft), "") : Added(path, request, draft, cib);
        if (text is null)
        {
            return call.Fail(ExitCode.Refused, $"Cannot add the service to {path}, because {refusal}.");
        }

        var secrets = settings.OpenSecrets();
        draft.Steps.AddRange(draft.Secrets.Where(name => secrets.Find($"secret://{name}", out _).Length > 0)
            .Select(name => $"Run 'ha secret set {name}' to store a password. In {path}, the parameter that is set to secret://{name} uses that password."));
        var argument = path == ClusterFileInput.DefaultPath ? "" : $" {path}";
        var test = request.Recipe.Test.Replace(
            "ADDRESS", request.Address?.Split('/')[0] ?? "ADDRESS", StringComparison.Ordinal)
            .Replace("PORT", request.Port is { } port ? $"{port}" : "PORT", StringComparison.Ordinal);
        draft.Steps.Add($"Run 'ha apply{argument}'. It checks the file and shows the changes."
            + (cib.Configuration.Resources.IsEmpty || !isNew ? "" : " Applying the file replaces the cluster's current resources with those in the file. To keep them, use 'ha init --add' instead."));
        if (request.Recipe.IsStorage)
        {
            draft.Steps.Add("On every node, get a copy of the applied configuration with 'ha config show --out current.conf', and run 'ha check current.conf'. "
                + "The check reports whether the host would mount or activate the cluster's storage at boot. "
                + "Disable each such mount or activation, because only the cluster may activate that storage.");
        }

        if (isNew && request.Fence is not ("none" or "watchdog"))
        {
            draft.Steps.Add("Run 'ha fence test' on every node. It checks the fence devices and switches nothing off.");
        }

        draft.Steps.Add(request is { Recipe.Name: "drbd" or "shared-disk", Address: null }
            ? "To test a switchover, move the resource named 'storage' with 'ha move storage --yes --wait', and check that the file system is mounted on the other node."
            : $"Before production, run 'ha test cluster'. To measure a single failover, run 'ha test failover {test}'. "
                + $"While it runs, power off the node that {(request.Recipe.Name == "vm" ? "runs the guest" : "has the virtual IP")}, or put that node in standby with 'ha node drain'.");
        if (isNew && request.Fence != "none" && request.Nodes.Count + request.Witnesses == 2 && !request.HasThirdVote)
        {
            draft.Steps.Add(FencingAdvice.ForTwoNodes);
        }

        string? old = null;
        if (!isDryRun)
        {
            if (PrivateFile.WriteKeepingOld(path, text, out old) is { Length: > 0 } error)
            {
                return call.Fail(ExitCode.Failed, $"Cannot write {path}: {error}");
            }

            if (isNew)
            {
                OutdatedFile.Record(call, path, cib.Revision);
            }
        }

        var steps = "Next steps:\n" + string.Concat(draft.Steps.Select((step, index) => $"{index + 1,2}. {step}\n"));
        call.PrintDocument(
            new InitReply(path, text, !isDryRun, old, draft.Steps), SetupJson.Default.InitReply,
            _ => isDryRun ? text : $"Wrote {path} for the nodes {string.Join(", ", request.Nodes)}."
                + $"{(old is null ? "" : $" The previous file is now {old}.")}\n{steps}");
        if (isDryRun && !call.Json)
        {
            call.Note($"{steps}Nothing was changed. Run the command without --dry-run to write {path}.");
        }

        return ExitCode.Ok;
    }
}
