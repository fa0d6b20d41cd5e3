using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Recipes;
using Ha.Cli.Commands.Service;
using Ha.Cli.Commands.Takeover;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;
using Ha.Resources.Linux.Distributions;

namespace Ha.Cli.Commands.Storage;

/// <summary>The <c>ha storage prepare</c> command, which gives one host its half of a DRBD volume.</summary>
internal sealed class StorageCommand
{
    private const long SmallestBytes = 32 << 20;

    private static readonly string[] s_programDirectories = ["/usr/sbin", "/sbin", "/usr/bin", "/bin"];

    private readonly Argument<string> _directory = new("directory") { Description = "The directory to replicate, such as /srv/uploads" };
    private readonly Option<string?> _disk = new("--disk") { Description = "Store the volume on this empty block device", HelpName = "DEVICE" };
    private readonly Option<string?> _size = new("--size") { Description = "Store the volume in a new file of this size, such as 20GiB, in /var/lib/ha-storage" };
    private readonly Option<bool> _first = new("--first") { Description = "Start the volume with this host's content of the directory. Give it on exactly one host" };
    private readonly Option<int> _number = new("--number") { Description = "For a further volume, the N of its resource rN, its device /dev/drbdN and its port 7789+N", HelpName = "N" };

    private readonly Option<string[]> _addresses = new("--address")
    {
        Description = "Replicate between these two nodes at these addresses (default: both nodes, at their cluster addresses)",
        HelpName = "NODE=IP",
    };

    public static Command Create()
    {
        var one = new StorageCommand();
        var prepare = new Command("prepare", "Create this host's half of a DRBD volume for a directory")
        {
            one._directory, one._disk, one._size, one._first, one._number, one._addresses,
        };
        prepare.SetAction(one.Run);
        return new Command("storage", "Prepare storage that is replicated between two nodes") { prepare };
    }

    // The text becomes part of drbd.conf, of a unit, or of a line of /proc/mounts.
    private static bool IsPlainPath(string path) => path.Length > 1 && Path.GetFullPath(path) == path
        && path.All(letter => char.IsAsciiLetterOrDigit(letter) || "/._-:@+".Contains(letter));

    private static List<(string Name, string Address)> NodesOf(Configuration configuration, NodeSettings settings)
    {
        var list = MemberList.Of(configuration)
            ?? (settings.IsEmbedded ? EngineFiles.Of(settings).ReadNodes(out _)?.ToMembers() : null);
        var nodes = list?.Members.Select(member => (member.Name, member.Addresses))
            ?? configuration.Nodes.Select(node => (node.Name, node.Addresses));
        return [.. nodes.Where(node => !Witnesses.Contains(configuration, node.Name))
            .Select(node => (node.Name, node.Addresses is [var first, ..] ? first : node.Name))];
    }

    // Debian maps a host's own name to a loopback address.
    private static async Task<IPAddress?> Resolve(string address, CancellationToken cancel)
    {
        try
        {
            return (await Dns.GetHostAddressesAsync(address, cancel)).FirstOrDefault(one => !IPAddress.IsLoopback(one));
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            return null;
        }
    }

    // Returns why this host must not prepare the volume, or null when it has done so.
    private static async Task<string?> TryPrepare(
        Invocation call, Volume volume, string self, Cib cib, CancellationToken cancel)
    {
        var (programs, host) = (new HostPrograms(TimeSpan.FromDays(1), default), new HostReader());
        Task<string> Run(string[] words) => programs.Run(
            s_programDirectories.Select(directory => $"{directory}/{words[0]}").FirstOrDefault(File.Exists) ?? words[0],
            words[1..]);
        var preparation = new VolumePreparation(volume, Run, Write, call.Note);

        // A copy can take hours, and must survive the loss of an SSH session.
        using var hangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, context => context.Cancel = true);
        await using var onlyOne = TryLock($"{volume.FillPoint}.lock");
        var problem = onlyOne is null ? $"Another command is still preparing {volume.Name}. Wait until it has ended."
            : VolumeInspection.OfCluster(volume, self, cib, host);
        if (problem is null && VolumeInspection.IsUnfinished(volume, host))
        {
            await preparation.DiscardUnfinished();
        }

        problem ??= await VolumeInspection.Problem(volume, self, host);
        await (problem is null ? preparation.Run(Path.Exists(volume.Directory), cancel) : Task.CompletedTask);
        return problem;
    }

    private static FileStream? TryLock(string path)
    {
        const int WouldBlock = 11; // EWOULDBLOCK; .NET reports the errno as the HResult.
        try
        {
            return new FileStream(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None);
        }
        catch (IOException e) when (e.HResult == WouldBlock)
        {
            return null;
        }
    }

    private static async Task<int> Prepare(
        Invocation call, Volume volume, string self, Cib cib, CancellationToken cancel)
    {
        var hasDirectory = Path.Exists(volume.Directory);
        try
        {
            if (await TryPrepare(call, volume, self, cib, cancel) is { } problem)
            {
                return call.Fail(ExitCode.Refused, $"{problem} Nothing was changed.");
            }
        }
        catch (IOException e)
        {
            return call.Fail(ExitCode.Failed, $"Cannot prepare the volume: {e.Message}");
        }

        // The volume is complete without this record, which only guards against a second --first.
        using var client = call.Connect();
        var mark = new CibChange.SetAttribute(self, volume.FirstAttribute, volume.IsFirst ? "1" : null, false, "ha storage prepare");
        await client.Submit(mark, cancel);

        var reply = new VolumeReply(
            volume.Name, volume.Device, volume.Port, volume.IsFirst, hasDirectory ? volume.Aside : null);
        call.Print(reply, SetupJson.Default.VolumeReply, _ => TextOf(volume, reply));
        return ExitCode.Ok;
    }

    // systemd warns of a unit that others cannot read.
    private static void Write(string path, string text)
    {
        HostPrograms.Write(path, text);
        File.SetUnixFileMode(path, File.GetUnixFileMode(path) | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
    }

    private static string TextOf(Volume volume, VolumeReply reply) =>
        $"Prepared the DRBD resource {volume.Name} ({volume.Device}) on {volume.Disk ?? volume.Image}. "
        + (volume.IsFirst ? "The volume starts with this host's content." : "This host will get the content from the one with --first.")
        + (reply.Aside is null ? "\n" : $"\nThe original directory is now {reply.Aside}. {volume.Directory} is empty until the cluster mounts the volume.\n")
        + $"Allow TCP port {volume.Port} between the two hosts. When both are prepared, run 'ha init application' or 'ha init drbd' with --param directory={volume.Directory}"
        + (volume.Number == 0 ? ".\n" : $" --param drbd_resource={volume.Name}.\n");

    private async Task<int> Run(ParseResult parsed, CancellationToken cancel)
    {
        var call = CommandRoot.InvocationOf(parsed);
        if (Mistake(parsed, out var volume) is { } mistake)
        {
            return call.Fail(ExitCode.Usage, mistake);
        }

        if (!Environment.IsPrivilegedProcess)
        {
            return call.Fail(ExitCode.NotPermitted, "Only root can prepare a volume.");
        }

        using var client = call.Connect();
        var (_, cib, error) = await client.ReadCib(cancel);
        var (code, settings) = RunCommand.ReadSettings(call, null);
        if (cib is null || settings is null)
        {
            return cib is null ? call.Fail(error!) : code;
        }

        var (hosts, problem) = await HostsOf(parsed, NodesOf(cib.Configuration, settings), cancel);
        volume = volume with { Hosts = hosts };
        problem ??= File.Exists(volume.Directory) ? $"{volume.Directory} is not a directory."
            : !s_programDirectories.Any(directory => File.Exists($"{directory}/drbdadm"))
                ? $"DRBD's tools are missing. To install them, {StorageRecipes.InstallDrbd(Distribution.Host)}."
            : null;
        return problem is null ? await Prepare(call, volume, settings.Name, cib, cancel)
            : call.Fail(ExitCode.Refused, $"{problem} Nothing was changed.");
    }

    private string? Mistake(ParseResult parsed, out Volume volume)
    {
        var (size, bytes) = (parsed.GetValue(_size), 0L);
        var sizeError = size is null ? "" : HoconUnits.TrySize(size, out bytes);
        volume = new(parsed.GetValue(_number), parsed.GetValue(_directory)!.TrimEnd('/'), [])
        {
            Disk = parsed.GetValue(_disk),
            Bytes = bytes,
            IsFirst = parsed.GetValue(_first),
        };
        return !IsPlainPath(volume.Directory) ? "The directory must be an absolute path without spaces or special characters, such as /srv/uploads."
            : (size is null) == (volume.Disk is null) ? "Give either --disk DEVICE or --size SIZE."
            : volume.Disk is { } disk && !IsPlainPath(disk) ? "--disk must be an absolute path, such as /dev/disk/by-id/NAME."
            : sizeError.Length > 0 ? $"--size is not valid: {PlainText.Line(sizeError)}."
            : size is not null && bytes < SmallestBytes ? "--size must be at least 32MiB, with its unit, such as 20GiB."
            : volume.Number is < 0 or > Volume.MaxNumber ? $"--number must be from 0 to {Volume.MaxNumber}." : null;
    }

    private async Task<(List<(string, IPAddress)> Hosts, string? Problem)> HostsOf(
        ParseResult parsed, List<(string Name, string Address)> nodes, CancellationToken cancel)
    {
        var chosen = parsed.GetValue(_addresses) is [_, ..] given
            ? [.. given.Select(text => text.Split('=', 2)).Select(pair => (Name: pair[0], Address: pair[^1]))] : nodes;
        if (chosen.Count != 2 || chosen.Select(one => one.Name).Intersect(nodes.Select(one => one.Name)).Count() != 2)
        {
            return ([], $"DRBD needs exactly two of the nodes ({string.Join(", ", nodes.Select(one => one.Name))}). Name each of the two with --address NODE=IP.");
        }

        List<(string, IPAddress)> hosts = [];
        foreach (var (name, text) in chosen)
        {
            if (await Resolve(text, cancel) is not { } address)
            {
                return ([], $"'{UserText.Printable(text)}' is no address at which the other host reaches {name}. Give both addresses with --address NODE=IP.");
            }

            hosts.Add((name, address));
        }

        return (hosts, null);
    }
}
