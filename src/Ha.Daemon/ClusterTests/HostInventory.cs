using Ha.Actors.Fencing;
using Ha.Actors.Replication;
using Ha.Api.Procedures.ClusterTests;
using Ha.Daemon.HostChecks;
using Ha.Daemon.Settings;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.InformationBase.Records;
using Ha.Policy;
using Ha.Resources.Agents;
using Ha.Resources.Agents.Systemd;
using Ha.Resources.Fencing;
using Ha.Resources.Linux;

namespace Ha.Daemon.ClusterTests;

/// <summary>Finds what would fail on this host before <c>ha test cluster</c> causes an outage, and lists the host's
/// software for the report.</summary>
internal sealed class HostInventory(
    NodeSettings settings, IFenceAgents agents, Func<ReplicaView> view, Func<long> now, IHostReader host)
{
    public async Task<TestOutcome> Inspect(IReadOnlyList<string> services)
    {
        var cib = view().Cib;
        var members = services.SelectMany(id => TestPlan.WithFollowers(cib, id)).SelectMany(set => set.Members)
            .ToList();
        if ((await NoDaemonAtBoot(cib) ?? await FencingProblem(cib)) is { } problem)
        {
            return new(problem);
        }

        var system = host.Read("/etc/os-release").Split('\n')
            .FirstOrDefault(line => line.StartsWith("PRETTY_NAME=", StringComparison.Ordinal))?.Split('=', 2)[1].Trim('"');
        return new(Host: new TestedHost(
            settings.Name, cib.Status.Find(settings.Name)?.Attributes.EffectiveValue(AttributeKeys.Version.Name) ?? "",
            SafeText.Of($"{system ?? "Linux"}, kernel {host.Read("/proc/sys/kernel/osrelease").Trim()}"),
            host.Read("/sys/fs/selinux/enforce").Trim() switch { "1" => "enforcing", "0" => "permissive", _ => "disabled" },
            await PackagesOf([.. members, .. FencingDevices.All(cib.Configuration)])));
    }

    private async Task<string?> NoDaemonAtBoot(Cib cib) =>
        Procedure.AllOf(cib.Configuration).Any(one => new TestState(one).Run.Steps.Any(step => step.ResetsHost))
        && (await host.Query("systemctl", ["show", "--value", "-p", "UnitFileState", "ha.service"], default))?.Trim()
            is "disabled" or "masked"
            ? $"ha.service does not start at boot on {settings.Name}, which would not rejoin after the test resets it. Run 'systemctl enable ha' there."
            : null;

    // A host often cannot reach its own BMC, and does not need to.
    private async Task<string?> FencingProblem(Cib cib)
    {
        var test = new FenceTest(agents, AgentInspection.DescriptionsOf(settings)) { Status = cib.Status };
        var forbidden = FencingFacts.ForbiddenDevices(cib, settings.Name, now());
        var online = cib.Status.Nodes.Where(node => node.IsMember == true).Select(node => node.Name).ToList();
        var targets = Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name)
            .Where(name => name != settings.Name);
        foreach (var target in cib.Configuration.IsFencingEnabled ? targets : [])
        {
            var reply = await test.Run(cib.Configuration, target, settings.Name, online, CancellationToken.None);
            if (reply.Probes.FirstOrDefault(one => one.State == "failed" && !forbidden.Contains(one.Device)) is { } failed)
            {
                return $"{settings.Name} cannot use the fence device {failed.Device} for {target}: {failed.Text}";
            }

            if (reply.Findings is [var finding, ..] && reply.Probes.All(one => !forbidden.Contains(one.Device)))
            {
                return finding;
            }
        }

        return null;
    }

    private async Task<List<string>> PackagesOf(List<Primitive> primitives)
    {
        var paths = primitives.Select(one => one.Agent switch
        {
            { IsFencing: true } agent => Path.Combine(settings.FenceDirectory, agent.Type),
            { Class: "ocf" } agent => Path.Combine(settings.OcfRoot, "resource.d", agent.Provider ?? "", agent.Type),
            _ => "",
        });
        List<string> lines = [];
        foreach (var path in paths.Where(File.Exists).Distinct().Order(StringComparer.Ordinal))
        {
            lines.Add(SafeText.Of($"{Path.GetFileName(path)} ({await PackageOf(path) ?? "from no package"})"));
        }

        return lines;
    }

    private async Task<string?> PackageOf(string path) =>
        await host.Query("dpkg-query", ["--search", path], CancellationToken.None) is { } owner
            ? await host.Query("dpkg-query", ["--show", "-f", "${Package} ${Version}", owner.Split(':')[0]], CancellationToken.None)
            : await host.Query("rpm", ["-qf", "--qf", "%{NAME} %{VERSION}-%{RELEASE}", path], CancellationToken.None);
}
