using Ha.Api;
using Ha.Hocon;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Recipes;

/// <summary>Generates the resources of the recipes drbd, nfs and shared-disk: a file system on DRBD or on a shared
/// volume group, and what uses it.</summary>
internal static class StorageRecipes
{
    /// <summary>The DRBD resource that is used if none was named.</summary>
    public const string DefaultDrbdResource = "r0";

    private const string Guide = $"{Recipe.Manual}/storage.md";

    /// <summary>True if the file system is on DRBD. The recipe nfs takes either kind of storage.</summary>
    public static bool UsesDrbd(RecipeRequest request) =>
        request.Recipe.Name is "drbd" or ApplicationRecipe.Name
        || (request.Recipe.Name == "nfs" && request.Parameter("vgname") is null);

    /// <summary>Returns what is wrong with the options; null if nothing is.</summary>
    public static string? Mistake(RecipeRequest request)
    {
        string[] known =
        [
            .. UsesDrbd(request) ? (string[])["drbd_resource", "device", "nodes"] : ["vgname", "lvname"],
            "directory", "fstype", .. request.Recipe.Name == "nfs" ? (string[])["clientspec"] : [],
        ];
        var nodes = DrbdNodes(request);
        return request switch
        {
            _ when request.Parameters.FirstOrDefault(one => !known.Contains(one.Name)) is { } unknown =>
                $"'ha init {request.Recipe.Name}' does not take the parameter '{UserText.Printable(unknown.Name)}' for {(UsesDrbd(request) ? "DRBD" : "a shared disk")}. Use {string.Join(", ", known)}.",
            _ when request.Parameters.FirstOrDefault(one => one.Value.Length == 0 || one.Value.Any(char.IsWhiteSpace))
                is { } blank => $"--param {blank.Name} needs a value without spaces.",
            _ when request.Parameter("directory") is { } path && (path[0] != '/' || path.Trim('/').Length == 0) =>
                "--param directory must be an absolute path other than /, such as /srv/data.",
            _ when UsesDrbd(request) && request.Nodes.Count < 2 => "DRBD needs two nodes. Add one with 'ha node add'.",
            _ when UsesDrbd(request) && (nodes.Count != 2 || nodes.Except(request.Nodes).Any()) =>
                $"DRBD must run on exactly two of the nodes {string.Join(", ", request.Nodes)}. Name the two, for example with --param nodes={request.Nodes[0]},{request.Nodes[1]}.",
            _ => null,
        };
    }

    /// <summary>Returns the resources and constraints, and adds the preparations to the draft.</summary>
    public static string Of(RecipeRequest request, RecipeDraft draft)
    {
        var (isDrbd, isNfs) = (UsesDrbd(request), request.Recipe.Name == "nfs");
        var directory = request.Parameter("directory")?.TrimEnd('/');
        List<(string Id, string Text)> members = isDrbd ? [] : [("volume", VolumeGroup(request, draft))];
        members.Add(("files", FileSystem(request, directory, draft)));
        if (isNfs)
        {
            members.Add(("nfs-server", NfsServer(request, directory)));
            members.Add(("export", Export(request, directory, draft)));
        }

        if (isNfs || request.Address is not null)
        {
            members.Add(("vip", RecipeFile.VirtualIp(request, draft)));
        }

        if (request.Unit is not null)
        {
            members.Add(("app", RecipeFile.Unit("app", request, draft)));
        }

        draft.Steps.AddRange(Preparations(request, directory ?? "DIRECTORY"));
        return $$"""
            resources {
            {{(isDrbd ? Drbd(request) + "\n\n" : "")}}{{string.Join("\n\n", members.Select(one => one.Text))}}
            }

            # The members of a group run on the same node. They start in this order and stop in reverse.
            groups.storage { members = [{{string.Join(", ", members.Select(one => one.Id))}}] }{{(isDrbd ? "\n\n" + DrbdRoles(request) : "")}}
            """;
    }

    /// <summary>Returns the clause that says how to install what a file system on DRBD needs.</summary>
    public static string InstallDrbd(Distribution host) =>
        host.Install(host.Packages.Drbd, host.Packages.ResourceAgents, host.Packages.Fuser);

    private static List<string> DrbdNodes(RecipeRequest request) =>
        [.. request.Parameter("nodes")?.Split(',').Distinct() ?? request.Nodes];

    private static IEnumerable<string> Preparations(RecipeRequest request, string directory)
    {
        var (host, packages) = (request.Distribution, request.Distribution.Packages);
        yield return UsesDrbd(request)
            ? $"On both nodes, {InstallDrbd(host)}, and create the DRBD resource with 'ha storage prepare', unless you have done so. {Guide} has the commands."
            : $"On every node, {host.Install(packages.Lvm, packages.ResourceAgents, packages.Fuser)}, and set system_id_source to uname in lvmlocal.conf. "
                + $"Then create the volume group without autoactivation, and its file system. {Guide} has the commands.";
        if (request.Recipe.Name == "nfs")
        {
            yield return $"On every node, {host.Install(packages.NfsServer)}, and run 'systemctl disable --now nfs-server'. "
                + $"On one node, create {directory}/export while the cluster's file system is mounted at {directory}.";
        }

        if (request.Unit is { } unit)
        {
            yield return $"On every node, install {unit} and stop it with 'systemctl stop {unit}'.";
        }
    }

    private static string Drbd(RecipeRequest request) => $$"""
          drbd {
            agent = "ocf:linbit:drbd"
            {{RecipeFile.Protection}}
            params { drbd_resource = {{RecipeDraft.Quoted(request.Parameter("drbd_resource") ?? DefaultDrbdResource)}} }
            op {
              start { timeout = 240s }
              stop { timeout = 120s }
              promote { timeout = 240s }   # Allows time for DRBD to fence an unreachable peer first.
              demote { timeout = 120s }
              notify { timeout = 90s }
              monitor { interval = 31s, timeout = 60s, role = Unpromoted }
              monitor-primary { name = monitor, interval = 29s, timeout = 60s, role = Promoted }
            }
          }
        """;

    private static string DrbdRoles(RecipeRequest request) => $$"""
        # DRBD runs on two nodes, and one of them is promoted to primary.
        clones.drbd-clone {
          of = drbd
          meta { promotable = true, clone-max = 2, notify = true }
        }

        constraints {
          colocation.storage-with-primary {
            rsc = storage, with-rsc = drbd-clone, with-rsc-role = Promoted, score = INFINITY
          }
          order.promote-then-storage { first = drbd-clone, first-action = promote, then = storage, then-action = start }
        {{string.Concat(request.Nodes.Except(DrbdNodes(request)).Select(node =>
            $"  location.{HoconWriter.Key($"no-drbd-on-{node}")} {{ rsc = drbd-clone, node = {RecipeDraft.Quoted(node)}, score = -INFINITY }}\n"))}}}
        """;

    private static string VolumeGroup(RecipeRequest request, RecipeDraft draft) => $$"""
          # LVM records the owner of the volume group on the disk, and other hosts refuse to activate it.
          volume {
            agent = "ocf:heartbeat:LVM-activate"
            {{RecipeFile.Protection}}
            params { vgname = {{draft.Value(request.Parameter("vgname"), "the volume group on the shared disk", "--param vgname=NAME")}}, vg_access_mode = system_id }
            op { start { timeout = 120s }, stop { timeout = 120s }, monitor { interval = 30s, timeout = 90s } }
          }
        """;

    private static string FileSystem(RecipeRequest request, string? directory, RecipeDraft draft)
    {
        var device = UsesDrbd(request)
            ? draft.Value(request.Parameter("device"), "the DRBD device, such as /dev/drbd0", "--param device=PATH")
            : draft.Value(
                (request.Parameter("vgname"), request.Parameter("lvname")) is ({ } group, { } volume) ? $"/dev/{group}/{volume}" : null,
                "the logical volume, as /dev/GROUP/VOLUME", "--param lvname=NAME");
        return $$"""
              # Do not list this file system in /etc/fstab. A stop kills the processes that still use it.
              files {
                agent = "ocf:heartbeat:Filesystem"
                {{RecipeFile.Protection}}
                params { device = {{device}}, directory = {{draft.Value(directory, "the mount point", "--param directory=PATH")}}, fstype = {{RecipeDraft.Quoted(request.Parameter("fstype") ?? "ext4")}} }
                op { start { timeout = 120s }, stop { timeout = 120s }, monitor { interval = 30s, timeout = 90s } }
              }
            """;
    }

    // The scope becomes a host name, and must differ between clusters, so it is derived from the virtual IP.
    private static string NfsServer(RecipeRequest request, string? directory) => $$"""
          nfs-server {
            agent = "ocf:heartbeat:nfsserver"
            params {
              # The next two settings let NFS clients reclaim their locks on the new node after a failover.
              nfs_shared_infodir = {{Below(directory, "nfsinfo")}}
              nfs_server_scope = {{RecipeDraft.Quoted("nfs-" + string.Concat((request.Address?.Split('/')[0] ?? request.Cluster).Select(one => char.IsAsciiLetterOrDigit(one) ? one : '-')).TrimEnd('-'))}}
              nfs_no_notify = true   # Do not run sm-notify, which only NFS 3 clients need.
            }
            op { start { timeout = 120s }, stop { timeout = 120s }, monitor { interval = 30s, timeout = 90s } }
          }
        """;

    private static string Export(RecipeRequest request, string? directory, RecipeDraft draft) => $$"""
          # With fsid = 0, NFS 4 clients mount this directory as ADDRESS:/.
          export {
            agent = "ocf:heartbeat:exportfs"
            params {
              directory = {{Below(directory, "export")}}
              clientspec = {{draft.Value(request.Parameter("clientspec"), "the clients that may mount the export, such as 10.0.0.0/24", "--param clientspec=NETWORK")}}
              options = "rw,sync"   # With async, a failover would lose acknowledged writes.
              fsid = 0
            }
            op { start { timeout = 120s }, stop { timeout = 120s }, monitor { interval = 30s, timeout = 90s } }
          }
        """;

    private static string Below(string? directory, string name) =>
        directory is null ? $"{RecipeDraft.Placeholder}\"/{name}\"" : RecipeDraft.Quoted($"{directory}/{name}");
}
