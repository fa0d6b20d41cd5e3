using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Generates the commented cluster.conf of a recipe.</summary>
internal static class RecipeFile
{
    /// <summary>The line for a resource that holds data.</summary>
    public const string Protection = "meta.protected = true   # 'ha apply' removes this resource only with --remove.";

    /// <summary>Returns the file's text, and adds to <paramref name="draft"/> what it still needs.</summary>
    public static string Of(RecipeRequest request, RecipeDraft draft)
    {
        var recipe = request.Recipe;
        var resources = Resources(request, draft);
        var fencing = RecipeFencing.Of(request, draft) + RecipeFencing.Store(request, draft);
        draft.Steps.AddRange(RecipeSteps.Of(request));
        return $$"""
            # {{recipe.Summary}}.
            # Created by 'ha init {{recipe.Name}}'. Run 'ha check' to validate this file, and 'ha apply' to use it.
            # All settings are described in 'man cluster.conf'.

            cluster.name = {{RecipeDraft.Quoted(request.Cluster)}}

            {{Nodes(request)}}

            rsc-defaults {
              resource-stickiness = 100   # Do not move back when a failed node returns.
              migration-threshold = 3     # Move a service to another node after three failures.
              failure-timeout = 10m       # Clear the fail count after this long without a failure.
            }

            # One alert when a problem begins, and one when it ends. To be paged, use ha:mail or ha:webhook as the path.
            alerts.problems { path = "ha:journal", events = [conditions] }

            {{fencing}}
            {{resources}}

            """;
    }

    /// <summary>Returns the sections that define the service.</summary>
    public static string Resources(RecipeRequest request, RecipeDraft draft) => request.Recipe.Name switch
    {
        "haproxy" => Haproxy(request, request.AddedName ?? "haproxy", draft),
        "service" or "container" => Service(request, request.AddedName ?? "app", draft),
        "vm" => VirtualMachine(request, draft),
        ApplicationRecipe.Name => ApplicationRecipe.Of(request, draft),
        _ when request.Recipe.IsStorage => StorageRecipes.Of(request, draft),
        _ => Database(request, request.AddedName ?? "db", request.IdOf("vip"), draft),
    };

    /// <summary>Returns the recipe's systemd unit; null if it is unknown.</summary>
    public static string? UnitOf(RecipeRequest request) =>
        request.Unit ?? (request.Recipe.Name == "haproxy" ? "haproxy" : null);

    private static string Check(string id, RecipeRequest request, RecipeDraft draft)
    {
        if (request is { Port: null, HttpPath: null })
        {
            draft.Steps.Add($"Complete the commented 'check' of {id}, or use 'ha init' with --port PORT and --http PATH. Without a check, a hung service counts as working.");
            return "# check { http = \"/\", port = 8080 }";
        }

        return request.HttpPath is { } path
            ? $"check {{ http = {RecipeDraft.Quoted(path)}, port = {request.Port ?? 80} }}"
            : $"check {{ tcp = {request.Port} }}   # A hung process still accepts connections, so prefer http or command.";
    }

    private static string Nodes(RecipeRequest request) => request.ListedNodes.Count == 0
        ? $"# The cluster already knows its nodes ({string.Join(", ", request.Nodes)}), so this file needs no nodes section."
        : "# The nodes, with the same names as in corosync.conf.\nnodes {\n" + string.Concat(request.ListedNodes.Select(node =>
            $"  {HoconWriter.Key(node.Name)} {{ {(node.Addresses.IsEmpty ? "" : $"addresses = [{string.Join(", ", node.Addresses.Select(RecipeDraft.Quoted))}] ")}"
            + $"{(node.Votes == 1 ? "" : $"{(node.Addresses.IsEmpty ? "" : ", ")}votes = {node.Votes} ")}}}\n"
            + (Witnesses.IsMarked(node) ? $"  {HoconWriter.Key(node.Name)}.witness = true\n" : ""))) + "}";

    /// <summary>Returns the resource <c>vip</c>.</summary>
    public static string VirtualIp(RecipeRequest request, RecipeDraft draft)
    {
        if (request is { Provider: not null, Address: not null })
        {
            return ProviderRecipe.VirtualIp(request, draft);
        }

        var parts = request.Address?.Split('/');
        var address = draft.Value(parts?[0], "the virtual IP, an unused address in the nodes' network", "--address IP");
        return $$"""
              # The address that clients connect to. It is added to the interface that is in the same network.
              {{request.IdOf("vip")}} {
                agent = "ha:vip"
                params { ip = {{address}}{{(parts is [_, var length] ? $", cidr_netmask = {length}" : "")}} }
                op.monitor { interval = 10s }
              }
            """;
    }

    /// <summary>Returns a resource that runs a systemd unit.</summary>
    public static string Unit(string id, RecipeRequest request, RecipeDraft draft) => $$"""
          {{id}} {
            agent = {{draft.Value(UnitOf(request) is { } unit ? $"systemd:{unit}" : null, "\"systemd:UNIT\", where UNIT is the service's systemd unit", "--unit UNIT")}}
            op.monitor { interval = 10s }    # Start and stop take their timeouts from the unit.

            # A start ends when the check passes. After three failures in a row, the service is restarted.
            {{Check(id, request, draft)}}
            # Or use a script, with an account that has no privileges:
            # check { command = [/usr/local/bin/check-service], user = nobody }
          }
        """;

    /// <summary>Returns the primitive of a database.</summary>
    public static string DatabaseResource(RecipeRequest request, string id, RecipeDraft draft) => $$"""
          # Run 'ha agent describe ha:{{request.Recipe.Name}}' for all parameters.
          {{id}} {
            agent = "ha:{{request.Recipe.Name}}"
            {{Protection}}
            params {
        {{DatabaseParameters(request, draft)}}
            }
            op {
              start { timeout = 60s }
              stop { timeout = 60s }
              promote { timeout = 60s }
              demote { timeout = 60s }
              monitor { interval = 1s, timeout = 10s, role = Unpromoted }
              monitor-primary { name = monitor, interval = 500ms, timeout = 10s, role = Promoted }
            }
          }
        """;

    /// <summary>Returns the clone of a database.</summary>
    public static string DatabaseClone(string id) => $$"""
        # The database runs on every node. One instance is promoted to primary, and the others replicate from it.
        clones.{{id}}-clone {
          of = {{id}}
          meta { promotable = true, promoted-max = 1, interleave = true }
        }
        """;

    private static string Service(RecipeRequest request, string id, RecipeDraft draft) => $$"""
        resources {
        {{VirtualIp(request, draft)}}

        {{Unit(id, request, draft)}}
        }

        # The members of a group run on the same node. They start in this order and stop in reverse.
        groups.{{request.IdOf("service")}} { members = [{{request.IdOf("vip")}}, {{id}}] }
        """;

    private static string Haproxy(RecipeRequest request, string id, RecipeDraft draft) => $$"""
        resources {
        {{VirtualIp(request, draft)}}

        {{Unit(id, request, draft)}}
        }

        # HAProxy runs on every node, so a failover only has to move the address.
        clones.{{id}}-clone { of = {{id}} }

        constraints.colocation {
          vip-with-{{id}} { rsc = {{request.IdOf("vip")}}, with-rsc = {{id}}-clone, score = INFINITY }
        }
        """;

    private static string VirtualMachine(RecipeRequest request, RecipeDraft draft)
    {
        List<(string Name, string? Value, string Comment)> values =
            [("config", null, ""), ("hypervisor", "qemu:///system", ""), ("migration_transport", "ssh", "")];
        return $$"""
            resources {
              # Run 'ha agent describe VirtualDomain' for all parameters.
              {{request.AddedName ?? "guest"}} {
                agent = "ocf:heartbeat:VirtualDomain"
                params {
            {{Parameters(values, "the guest's XML file", request, draft)}}
                }
                meta.allow-migrate = true   # Move the running guest, without a shutdown and a boot.
                op {
                  start { timeout = 90s }
                  stop { timeout = 120s }   # The agent destroys a guest that does not shut down in time.
                  migrate_to { timeout = 10m }   # If a migration fails or times out, the guest is restarted.
                  migrate_from { timeout = 60s }
                  monitor { interval = 10s, timeout = 30s }
                }
              }
            }
            """;
    }

    private static string Database(RecipeRequest request, string id, string vip, RecipeDraft draft) => $$"""
        resources {
        {{VirtualIp(request, draft)}}

        {{DatabaseResource(request, id, draft)}}
        }

        {{DatabaseClone(id)}}

        constraints {
          colocation {
            {{vip}}-with-primary { rsc = {{vip}}, with-rsc = {{id}}-clone, with-rsc-role = Promoted, score = INFINITY }
          }
          # The address is added after the promotion. It is removed after the demotion, so that clients see their
          # connections close.
          order {
            promote-then-{{vip}} {
              first = {{id}}-clone, first-action = promote, then = {{vip}}, then-action = start, symmetrical = false
            }
            demote-then-{{vip}} {
              first = {{id}}-clone, first-action = demote, then = {{vip}}, then-action = stop, symmetrical = false
              kind = Optional
            }
          }
        }
        """;

    private static string DatabaseParameters(RecipeRequest request, RecipeDraft draft)
    {
        List<(string Name, string? Value, string Comment)> values = request.Recipe.Name switch
        {
            "redis" =>
            [
                ("password", "secret://redis", "Refers to the password that you store with 'ha secret set redis'. It must match requirepass in redis.conf."),
                ("accept_loss", "true", "Only silences the warning that a failover can lose writes that the client did not confirm with the Redis command WAIT."),
            ],
            "postgresql" => [("pgdata", null, ""), ("replication_password", "secret://replicator", "Refers to the password that you store with 'ha secret set replicator'.")],
            _ => [("replication_password", "secret://replicator", "Refers to the password that you store with 'ha secret set replicator'.")],
        };
        return Parameters(values, "the data directory", request, draft);
    }

    // A value is null if it is a path that the administrator must supply, which missingPath describes.
    private static string Parameters(
        List<(string Name, string? Value, string Comment)> values, string missingPath, RecipeRequest request,
        RecipeDraft draft)
    {
        foreach (var given in request.Parameters)
        {
            values.RemoveAll(value => value.Name == given.Name);
            values.Add((given.Name, given.Value, ""));
        }

        return string.Join('\n', values.Select(one =>
            $"      {HoconWriter.Key(one.Name)} = {draft.Value(one.Value, missingPath, $"--param {one.Name}=PATH")}"
            + (one.Comment.Length > 0 ? $"   # {one.Comment}" : "")));
    }
}
