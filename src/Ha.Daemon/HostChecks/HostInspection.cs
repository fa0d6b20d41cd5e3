using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;
using Ha.Resources.Agents.Vip;
using Ha.Resources.Agents.Vip.Bgp;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;

namespace Ha.Daemon.HostChecks;

/// <summary>Compares a configuration with the host's own settings for storage, addresses, SBD and corosync.</summary>
internal static partial class HostInspection
{
    /// <summary>Returns warnings about the resources and fence devices. They apply only to a node that runs
    /// resources.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="primitives">Its primitives, with their templates applied.</param>
    /// <param name="self">This host's node name.</param>
    /// <param name="host">This host.</param>
    /// <param name="cancel">Cancels the queries.</param>
    public static async Task<IReadOnlyList<Diagnostic>> OfResources(
        Configuration configuration, IEnumerable<Primitive> primitives, string self, IHostReader host,
        CancellationToken cancel)
    {
        var diagnostics = new DiagnosticList();
        bool IsCloned(Primitive primitive) =>
            ResourceIndex.PathTo(configuration, primitive.Id).Any(one => one is Clone);
        var (routing, bgp) = (new RoutingDaemon(), (BgpState?)null);
        var mounted = configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate).Where(one => one.Agent is { Class: "ocf", Type: "Filesystem" })
            .Select(one => FencingDevices.ParametersOf(one).GetValueOrDefault("device")).OfType<string>();
        foreach (var primitive in primitives)
        {
            var parameters = FencingDevices.ParametersOf(primitive);
            var findings = primitive.Agent switch
            {
                { IsFencing: true, Type: SbdReport.Agent } =>
                    await SbdInspection.Of(configuration, primitive, self, host, cancel),
                { Class: "ocf", Type: "drbd" } =>
                    DrbdInspection.Of(parameters, [.. mounted], self, host)
                        .Concat(BootActivation.OfUnits(host, "drbd.service")),

                { Class: "ha", Type: "vip" } when VipParameters.Read(parameters).Parameters is { IsRouted: true } vip =>
                    AddressInspection.OfRouted(
                        vip.Address, IsCloned(primitive),
                        (bgp ??= await routing.State(cancel)).ToRouters(vip.Peers, configuration),
                        AddressInspection.Subnets()),
                { Class: "ha", Type: "vip" } when VirtualAddresses.HasProvider(primitive) =>
                    AddressInspection.OfProvider(VipParameters.Read(parameters).Parameters, host),
                { Class: "ha", Type: "vip" } when VipParameters.Read(parameters).Parameters is { } vip =>
                    (vip.Nic is { } nic ? AddressInspection.OfInterface(nic)
                        : AddressInspection.OfSubnet(vip.Address, AddressInspection.Subnets()))
                        .Concat(AddressInspection.OfCloud(configuration, host)),
                { Class: "ha", Type: "vip" or "virtual-router" } or { Class: "ocf", Type: "IPaddr2" or "IPaddr" } =>
                    AddressInspection.OfCloud(configuration, host),

                // Cloned storage is meant to be active on several nodes.
                { Class: "ocf" } agent when !IsCloned(primitive) =>
                    await OfExclusiveStorage(agent.Type, parameters, host, cancel),
                _ => [],
            };
            var at = new Position(primitive.Origin.File ?? "", primitive.Origin.Line, primitive.Origin.Column);
            foreach (var finding in findings)
            {
                var text = $"'{primitive.Id}' on {self}: {finding.Text}";
                diagnostics.Add(new Diagnostic(Severity.Warning, finding.Code, at, text, finding.Fix)
                {
                    PreventsTakeover = finding.PreventsTakeover,
                });
            }
        }

        return diagnostics.Items;
    }

    /// <summary>Returns a warning if corosync.conf has a quorum device, whose vote ha does not count.</summary>
    public static IReadOnlyList<Diagnostic> OfCorosync(string file, IHostReader host) =>
        host.Read(file).Split('\n').Index().Where(line => DeviceSection().IsMatch(line.Item)).Take(1)
            .Select(line => new Diagnostic(
                Severity.Warning, "HA2196", new Position(file, line.Index + 1, 1),
                "the ha daemon does not count the vote of corosync's quorum device, so that vote cannot break a tie. "
                    + "If exactly half of the nodes fail, the rest run resources only after they have fenced the failed ones with a fence device",
                "replace the quorum device with a third corosync node that runs ha, and set nodes.NAME.witness = true in cluster.conf, so that the third node only votes"))
            .ToList();

    /// <summary>Returns a warning if corosync.conf has this node's name only in another letter case or with another
    /// domain. Pacemaker accepts that, but the ha daemon does not join.</summary>
    public static IReadOnlyList<Diagnostic> OfNodeName(string file, string self, IHostReader host)
    {
        var names = host.Read(file).Split('\n').Index()
            .SelectMany(line => NameSetting().Matches(line.Item.Split('#')[0]), (line, match) =>
                (Line: line.Index + 1, Name: match.Groups[1].Value)).ToList();
        return names.Exists(one => one.Name == self) ? [] : names
            .Where(one => string.Equals(one.Name.Split('.')[0], self.Split('.')[0], StringComparison.OrdinalIgnoreCase))
            .Take(1).Select(one => new Diagnostic(
                Severity.Warning, "HA2197", new Position(file, one.Line, 1),
                $"corosync names this node '{one.Name}', but its name in ha is '{self}', so the ha daemon will not join the cluster",
                $"set 'name = {one.Name}' in /etc/ha/node.conf")).ToList();
    }

    private static async Task<IEnumerable<HostFinding>> OfExclusiveStorage(
        string agent, ValueMap<string> parameters, IHostReader host, CancellationToken cancel) => agent switch
        {
            "Filesystem" => BootActivation.OfFileSystem(parameters, host),
            "LVM-activate" => await BootActivation.OfVolumeGroup(
                parameters.GetValueOrDefault("vgname"), parameters.GetValueOrDefault("lvname"), host, cancel),
            "LVM" => await BootActivation.OfVolumeGroup(parameters.GetValueOrDefault("volgrpname"), null, host, cancel),
            "nfsserver" => BootActivation.OfUnits(host, "nfs-server.service"),
            _ => [],
        };

    // Only the quorum section has a subsection with this name.
    [GeneratedRegex(@"^\s*device\s*\{")]
    private static partial Regex DeviceSection();

    [GeneratedRegex(@"(?:^|[\s{])name:\s*([\w.-]+)")]
    private static partial Regex NameSetting();
}
