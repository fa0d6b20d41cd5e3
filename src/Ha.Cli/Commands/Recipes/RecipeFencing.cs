using Ha.Cli.Commands.Agents;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Watchdog;
using Ha.Simulation.Rehearsal;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Generates the fencing part of a recipe.</summary>
internal static class RecipeFencing
{
    /// <summary>The agent that is used if none was chosen.</summary>
    public const string DefaultAgent = "fence_ipmilan";

    private const string Plug = "plug";

    /// <summary>Returns the fencing section, or the cluster option that takes its place.</summary>
    public static string Of(RecipeRequest request, RecipeDraft draft)
    {
        switch (request.Fence)
        {
            case "none":
                draft.Steps.Add("Configure fencing before you store data in this cluster. Without it, a network failure can start the service on two nodes at once.");
                return "# Fencing is disabled. This is safe only for a test cluster.\ncluster.properties.fencing-enabled = false\n"
                    + (request is { Nodes.Count: 2, Witnesses: 0, Recipe.Name: not "shared-disk" } ? OfferFailover(draft) : "");
            case "watchdog":
                return Watchdog(request, draft);
            case StorageFencing.ScsiAgent or StorageFencing.MultipathAgent:
                return Reservations(request, request.Fence, draft) + Watchdog(request, draft);
            case SbdReport.Agent:
                return Sbd(request, draft);
            case null:
                draft.Steps.Add($"Choose a fence agent. The file assumes IPMI ({DefaultAgent}). Run 'ha agent list fence_' to see the others, and run 'ha init' again with --fence AGENT to select one.");
                break;
        }

        var agent = request.Fence ?? DefaultAgent;
        if (request.FenceMetadata is null)
        {
            draft.Steps.Add($"On every node, {InstallAgent(request, agent)}. Then run 'ha agent describe {agent}' to see its parameters.");
        }

        var isBmc = RehearsalSubject.IsBmc(
            new Primitive { Id = agent, Agent = new AgentName(AgentName.FencingClass, null, agent) });
        var isPerNode = isBmc || request.FenceParameters.Any(one => one is { Node: not null, Name: not Plug });
        if (!isPerNode && !request.Nodes.All(node => request.FenceParameters.Any(one => one.Node == node)))
        {
            draft.Steps.Add("Check target-map (Pacemaker's pcmk_host_map) in the generated file. It assumes that the fence device knows each host by its node name. "
                + "If not, set each node's value to its outlet number or virtual machine name.");
        }

        var shared = Shared(request, agent, isBmc, isPerNode, draft);
        return "# Fencing (STONITH): a failed node is powered off before its resources start elsewhere.\n"
            + $"# Run 'ha agent describe {agent}' for all parameters, and 'ha fence test' after you apply this file.\n"
            + (isPerNode ? PerNode(request, agent, isBmc, shared, draft) : OneDevice(request, agent, shared));
    }

    /// <summary>Returns the cluster option for a witness store, if one was given.</summary>
    public static string Store(RecipeRequest request, RecipeDraft draft)
    {
        if (request.Store is not { } url)
        {
            return "";
        }

        draft.Steps.Add($"Run 'ha secret set {StoreWitness.Secret}', and enter the bucket's key as ACCESS_KEY_ID:SECRET_KEY, unless you have done so.");
        return "\n# When the two nodes lose each other, a record in this bucket decides which one continues.\n"
            + $"cluster.properties.{StoreWitness.Option} = {RecipeDraft.Quoted(url)}\n";
    }

    private static string InstallAgent(RecipeRequest request, string agent, params string[] tools) =>
        request.Distribution.PackagesOf(new AgentName(AgentName.FencingClass, null, agent)) is { } package
            ? request.Distribution.Install([package, .. tools]) : $"install {agent}";

    private static string OfferFailover(RecipeDraft draft)
    {
        draft.Steps.Add($"Two nodes without fencing fail over only after 'ha node confirm-off'. For an automatic failover, remove the # before {UnfencedPair.Option} in the file.");
        return "# With the next line, a node that loses its peer continues alone. During a split, both run the service.\n"
            + $"# cluster.properties.{UnfencedPair.Option} = true\n";
    }

    private static string Watchdog(RecipeRequest request, RecipeDraft draft)
    {
        const string device = WatchdogDriverRules.FirstDevice;
        draft.Steps.Add($"On every node except a witness, set 'watchdog = {device}' in /etc/ha/node.conf, and run 'ha check --node' and 'systemctl restart ha'. "
            + WatchdogDriverRules.Describe(device, request.Watchdog));
        draft.Steps.Add("If the nodes are virtual machines, note that pausing one also pauses its watchdog. " + (request.Fence == "watchdog"
            ? "The other nodes then take over its services, and when it resumes, they run twice until it resets. Give such nodes a fence device for their hypervisor."
            : "When it resumes, the disks reject its writes, but its services and addresses run twice until it resets."));
        return "# A node that loses quorum is reset by its own watchdog. The other nodes wait this long before they take over its resources.\n"
            + "cluster.properties.fencing-watchdog-timeout = 20s\n";
    }

    // The cluster derives the keys of fence_scsi. Those of fence_mpath must match each host's multipath.conf.
    private static string Reservations(RecipeRequest request, string agent, RecipeDraft draft)
    {
        var isScsi = agent == StorageFencing.ScsiAgent;
        var tools = isScsi ? request.Distribution.Packages.ScsiTools : request.Distribution.Packages.Multipath;
        draft.Steps.Add($"On every node, {InstallAgent(request, agent, tools)}, and connect the shared disks at boot.");
        var parameters = DiskParameters(request, "the shared disks, separated by commas", draft);
        var keys = request.Nodes.Select(node => (Node: node, Key: PlugOf(request, node)))
            .Where(one => !isScsi || request.FenceParameters.Any(given => given.Node is not null))
            .Select(one => $"{HoconWriter.Key(one.Node)} = {draft.Value(one.Key, $"the reservation key of {one.Node}", $"--fence-param {one.Node}:plug=KEY")}")
            .ToList();
        return $$"""
            # Fencing (STONITH): the shared disks reject the writes of a failed node, and the node's watchdog resets it.
            fencing.disks {
              agent = {{agent}}
              params { {{parameters}} }{{(keys.Count == 0 ? "" : $"\n  # For each node, its reservation key.\n  target-map {{ {string.Join(", ", keys)} }}")}}
            }


            """;
    }

    // Returns the parameters of a device that all nodes reach through shared disks.
    private static string DiskParameters(RecipeRequest request, string disks, RecipeDraft draft)
    {
        var shared = request.FenceParameters.Where(one => one.Node is null).ToList();
        return $"devices = {draft.Value(shared.FindLast(one => one.Name == "devices")?.Value, disks, "--fence-param devices=PATH")}"
            + string.Concat(shared.Where(one => one.Name != "devices")
                .Select(one => $", {HoconWriter.Key(one.Name)} = {draft.Value(one.Value, "", "")}"));
    }

    private static string Sbd(RecipeRequest request, RecipeDraft draft)
    {
        draft.Steps.Add($"On every node, {InstallAgent(request, SbdReport.Agent, request.Distribution.Packages.Sbd)}. "
            + $"Set up the sbd daemon and its watchdog in {request.Distribution.SbdSettings}, as in {Recipe.Manual}/fencing.md. A node without the sbd daemon starts no resources.");
        return $$"""
            # Fencing (STONITH): a message on a shared disk makes a failed node reset itself.
            fencing.sbd {
              agent = {{SbdReport.Agent}}
              params { {{DiskParameters(request, "the SBD disk", draft)}} }
              # For each node, the name of its slot on the disk, which is its host name.
              target-map { {{string.Join(", ", request.Nodes.Select(node => Target(request, node)))}} }
            }

            """ + (request.Nodes.Count + request.Witnesses != 2 ? "" : """

            # In a network partition, each node tries to fence the other. Fencing of the node that runs more resources
            # is delayed by 15s, which lets it survive. Nodes are compared by the sum of their resources' priorities,
            # so every resource gets a default priority of 1.
            cluster.properties.priority-fencing-delay = 15s
            rsc-defaults.priority = 1

            """);
    }

    // Returns the parameters that all devices have in common: those given, and those that the agent needs.
    private static string Shared(RecipeRequest request, string agent, bool isBmc, bool isPerNode, RecipeDraft draft)
    {
        var known = request.FenceMetadata?.Parameters ?? [];
        List<string> needed = isBmc ? ["username"] : [.. AgentSnippet.Required(known, isFencing: true).Select(one => one.Name)];
        var values = needed.Select(name => (Name: name, Value: (string?)null)).ToList();

        // fence_pve has a default user, who needs a password too.
        var logsIn = needed.Contains("username") || agent == "fence_pve";
        if (logsIn && (isBmc || known.Any(one => one.Name == "password"))
            && !request.FenceParameters.Any(one => one.Name is "identity_file" or "password_script"))
        {
            values.Add(("password", "secret://fence"));
        }

        values.AddRange(Beyond(agent, name => request.FenceParameters.Any(one => one.Name == name)));
        values.RemoveAll(value => request.FenceParameters.Any(one => one.Name == value.Name
            && (one.Node is null || (isPerNode && value.Value is null))));
        values.AddRange(request.FenceParameters.Where(one => one.Node is null)
            .Select(one => (one.Name, (string?)one.Value)));
        return string.Join(", ", values.Select(one =>
            $"{HoconWriter.Key(one.Name)} = {draft.Value(one.Value, $"the fence device's {one.Name}", $"--fence-param {one.Name}=VALUE")}"));
    }

    // Returns what an agent needs although its metadata does not require it. A null value must be filled in.
    private static IEnumerable<(string Name, string? Value)> Beyond(string agent, Func<string, bool> isGiven) =>
        agent switch
        {
            DefaultAgent => [("lanplus", "true")],

            // The agent would take the target's name for that of its Proxmox node.
            "fence_pve" when !isGiven("pve_node") => [("pve_node_auto", "true")],
            "fence_aws" => isGiven("access_key") ? [("region", null), ("secret_key", "secret://fence")] : [("region", null)],
            _ => [],
        };

    private static string OneDevice(RecipeRequest request, string agent, string shared) => $$"""
        fencing {
          power {
            agent = {{RecipeDraft.Quoted(agent)}}
            params { {{shared}} }
            # For each node, the name of its virtual machine or the number of its outlet on the device.
            target-map { {{string.Join(", ", request.Nodes.Select(node => Target(request, node)))}} }
          }
        }

        """;

    private static string PerNode(RecipeRequest request, string agent, bool isBmc, string shared, RecipeDraft draft)
    {
        string Device(string node)
        {
            var own = request.FenceParameters.Where(one => one.Node == node && one.Name != Plug)
                .Select(one => (one.Name, Value: (string?)one.Value)).ToList();
            if (isBmc && !request.FenceParameters.Any(one => one.Name == "ip" && (one.Node ?? node) == node))
            {
                own.Insert(0, ("ip", null));
            }

            var parameters = own.Select(one =>
                $"{HoconWriter.Key(one.Name)} = {draft.Value(one.Value, $"the address of the BMC of {node}", $"--fence-param {node}:ip=ADDRESS")}");
            var target = request.FenceParameters.Any(one => one.Node == node && one.Name == Plug)
                ? $"target-map {{ {Target(request, node)} }}" : $"targets = [{RecipeDraft.Quoted(node)}]";
            return $"  {HoconWriter.Key($"fence-{node}")} = ${{_fence}} {{ {target}, params {{ {string.Join(", ", parameters)} }} }}\n";
        }

        return "# A name that starts with _ is a template. Each node has its own device, which inherits the settings of _fence.\n"
            + $"_fence {{ agent = {RecipeDraft.Quoted(agent)}, params {{ {shared} }} }}\n\n"
            + $"fencing {{\n{string.Concat(request.Nodes.Select(Device))}}}\n";
    }

    private static string Target(RecipeRequest request, string node) =>
        $"{HoconWriter.Key(node)} = {RecipeDraft.Quoted(PlugOf(request, node) ?? node)}";

    private static string? PlugOf(RecipeRequest request, string node) =>
        request.FenceParameters.LastOrDefault(one => one.Node == node && one.Name == Plug)?.Value;
}
