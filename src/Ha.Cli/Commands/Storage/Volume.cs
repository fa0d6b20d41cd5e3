using System.Net;
using System.Net.Sockets;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Storage;

/// <summary>A DRBD volume for one directory, and the texts of its files. Source: drbd.conf(5), for DRBD 8.4 and
/// 9.</summary>
/// <param name="Number">Selects the resource's name, its device and its port.</param>
/// <param name="Directory">Where the cluster will mount it.</param>
/// <param name="Hosts">The two hosts, each with its address for the replication.</param>
internal sealed record Volume(int Number, string Directory, IReadOnlyList<(string Name, IPAddress Address)> Hosts)
{
    public const int MaxNumber = 99;

    private const int FirstPort = 7789;

    // Far above the numbers that the host gives out by itself.
    private const int FirstLoopDevice = 200;

    /// <summary>The block device that stores the volume; null for an <see cref="Image"/>.</summary>
    public string? Disk { get; init; }

    /// <summary>The size of the <see cref="Image"/>.</summary>
    public long Bytes { get; init; }

    /// <summary>True on the host whose content the volume starts with.</summary>
    public bool IsFirst { get; init; }

    public string Name => $"r{Number}";

    public string Device => $"/dev/drbd{Number}";

    public int Port => FirstPort + Number;

    public string Backing => Disk ?? $"/dev/loop{FirstLoopDevice + Number}";

    public string Image => $"/var/lib/ha-storage/{Name}.img";

    /// <summary>Exists from the first step of a preparation until its last.</summary>
    public string UnfinishedMark => $"/var/lib/ha-storage/{Name}.unfinished";

    /// <summary>Where the preparation mounts the volume to fill it.</summary>
    public string FillPoint => $"/run/ha-storage-{Name}";

    /// <summary>The transient attribute of the node that has prepared its half with <c>--first</c>.</summary>
    public string FirstAttribute => DrbdNames.FirstPrefix + Name;

    public string ResourceFile => $"/etc/drbd.d/{Name}.res";

    public string Unit => $"ha-storage-{Name}.service";

    public string UnitFile => $"/etc/systemd/system/{Unit}";

    public string Aside => $"{Directory}.before-drbd";

    /// <summary>Returns the content of the <see cref="ResourceFile"/>.</summary>
    /// <param name="isDrbd9">False for DRBD 8.4, which has the fencing policy in another section.</param>
    /// <param name="isManaged">False while the volume is filled, because the cluster does not know it yet.</param>
    public string ResourceText(bool isDrbd9, bool isManaged) => $$"""
        # Created by 'ha storage prepare'. Only the cluster may start this resource, so leave drbd.service disabled.
        resource {{Name}} {
          device {{Device}};
          meta-disk internal;
          disk "{{Backing}}";
        {{(!isManaged ? "  net { protocol C; }" : Policy(isDrbd9))}}
        {{string.Join('\n', Hosts.Select(host => $"  on {host.Name} {{ address {EndpointOf(host.Address)}; }}"))}}
        }

        """;

    /// <summary>Returns the unit that attaches the <see cref="Image"/> at every boot.</summary>
    /// <remarks>It never detaches the file, because DRBD keeps running while ha restarts.</remarks>
    public string UnitText() => $"""
        # Created by 'ha storage prepare'.
        [Unit]
        Description=Loop device for the DRBD resource {Name}
        RequiresMountsFor={Image}
        Before=ha.service

        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStart=losetup --direct-io=on {Backing} {Image}

        [Install]
        WantedBy=ha.service

        """;

    private static string Policy(bool isDrbd9) => $$"""
          {{(isDrbd9 ? "net { protocol C; fencing resource-and-stonith; }" : "net { protocol C; }\n  disk { fencing resource-and-stonith; }")}}
          handlers {
            fence-peer   "PATH=/run/ha/tools:$PATH /usr/lib/drbd/crm-fence-peer.9.sh";
            unfence-peer "PATH=/run/ha/tools:$PATH /usr/lib/drbd/crm-unfence-peer.9.sh";
          }
        """;

    private string EndpointOf(IPAddress address) =>
        $"{(address.AddressFamily == AddressFamily.InterNetworkV6 ? "ipv6 " : "")}{new IPEndPoint(address, Port)}";
}
