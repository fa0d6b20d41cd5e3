using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Agents.Systemd;

namespace Ha.Api.Procedures;

/// <summary>Lists what each host needs to run its services without the cluster. Pure functions.</summary>
internal static class HandBackSteps
{
    /// <summary>Returns the lines to print.</summary>
    /// <param name="cib">The state before the cluster is dissolved.</param>
    /// <param name="keepsRunning">True if the services are not stopped.</param>
    public static IEnumerable<string> Of(Cib cib, bool keepsRunning) =>
        from node in Witnesses.OtherNodes(cib.Configuration).Select(node => node.Name).Order(StringComparer.Ordinal)
        let steps = ServiceSet.AllOf(cib.Configuration).SelectMany(set => set.Members)
            .Select(member => StepOf(cib, node, member, keepsRunning) is { } step ? $"  {member.Id}: {step}" : null)
            .OfType<string>().ToList()
        where steps.Count > 0
        from line in steps.Prepend($"On {node}:")
        select line;

    private static string? StepOf(Cib cib, string node, Primitive member, bool keepsRunning)
    {
        if (DatabaseView.Find(cib, member.Id) is { } database)
        {
            return OfDatabase(database, node, member.Agent!.Type == "postgresql", keepsRunning);
        }

        var runsHere = cib.Status.Find(node) is { } state
            && ActivityChecks.PossiblyRunning(state).Any(id => InstanceId.ResourceOf(id) == member.Id);
        if (member.Agent is { Class: "systemd" or "service" or "lsb" } agent && UnitNames.Normalize(agent.Type) is { } unit)
        {
            return runsHere ? $"Run 'systemctl enable {(keepsRunning ? "" : "--now ")}{unit}'."
                : $"Run 'systemctl disable {unit}', or a second copy may start at boot.";
        }

        return !runsHere ? null : member.Agent switch
        {
            { Class: "ha", Type: not "vip" } => "It does not work without the ha daemon. Replace it.",
            _ when VirtualAddresses.Of(member).ToList() is [_, ..] addresses =>
                $"Add {string.Join(" and ", addresses)} to the host's network configuration{(keepsRunning ? ", or a reboot removes it" : "")}.",
            { Type: "Filesystem" } => $"Add {member.Parameters.EffectiveValue("directory")} to /etc/fstab on this host only.",
            _ => $"Arrange for it to start at boot. The cluster ran it with the agent {member.Agent}.",
        };
    }

    private static string OfDatabase(DatabaseView database, string node, bool isPostgres, bool keepsRunning)
    {
        var enable = $"Enable {(keepsRunning ? "" : "and start ")}the systemd unit of its package";
        var step = database.Record?.Primary switch
        {
            _ when database.IsStandbySite => $"This server keeps following the other site. {enable}.",
            null => "The cluster has never promoted a server. Enable the systemd unit of its package on the host that has your data.",
            var primary when primary == node => $"This host has the primary, which no longer waits for a replica. {enable}.",
            var primary when isPostgres => $"This server is an asynchronous standby of {primary}. {enable}, if you want to keep it.",
            var primary => $"The systemd unit of its package would start a second primary beside {primary}. Disable that unit, or set up replication.",
        };
        return keepsRunning ? $"{step} The server runs outside that unit until you shut it down or reboot." : step;
    }
}
