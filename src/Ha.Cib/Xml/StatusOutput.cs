using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Writes the status section of CIB XML. The inverse of <see cref="StatusXml"/>.</summary>
internal static class StatusOutput
{
    private const int NoExitCode = -1;

    // The exit code that Pacemaker records for a pending operation.
    private const int UnknownExitCode = 193;

    private const int UuidLength = 36;

    /// <summary>Writes a node_state element with the node's transient attributes and operation history.</summary>
    public static void Write(CibOutput output, NodeState node)
    {
        output.Open("node_state")
            .Text("id", node.Id)
            .NonEmpty("uname", node.Name)
            .Text("in_ccm", SinceText(output, node.IsMember, node.MemberSince, "true", "false"))
            .Text("crmd", SinceText(output, node.IsProcessUp, node.ProcessSince, "online", "offline"))
            .Text("join", node.Join)
            .Text("expected", node.Expected)
            .Flag("remote_node", node.IsRemote ? true : null)
            .Text("node_fenced", node.IsRemoteFenced ? "1" : null)
            .Text("node_in_maintenance", node.IsInMaintenance ? "1" : null)
            .All(node.ImportedAttributes);
        if (!node.Attributes.IsEmpty || !node.Utilization.IsEmpty)
        {
            output.Open("transient_attributes").Text("id", node.Id);
            AttributeSetXml.Write(output, "instance_attributes", $"status-{node.Id}", node.Attributes);
            AttributeSetXml.Write(output, "utilization", $"status-{node.Id}", node.Utilization);
            output.Close();
        }

        output.Open("lrm").Text("id", node.Id).Open("lrm_resources");
        foreach (var history in node.History)
        {
            Write(output, history);
        }

        output.Close();
        output.Close();
        output.Close();
    }

    public static void Write(CibOutput output, Ticket ticket)
    {
        output.Open("ticket_state").Text("id", ticket.Id);
        if (ticket.Attributes.IsEmpty)
        {
            output.Flag("granted", ticket.IsGranted)
                .Flag("standby", ticket.IsStandby)
                .Text("last-granted", ticket.LastGranted?.ToString(CultureInfo.InvariantCulture));
        }

        output.All(ticket.Attributes, "id").Close();
    }

    // From feature set 3.18 on, in_ccm and crmd hold a timestamp. Agents written for older versions expect a word such
    // as "true" or "online".
    private static string? SinceText(CibOutput output, bool? isSo, long since, string yes, string no) => isSo switch
    {
        null => null,
        true when since > 1 && !output.IsForPacemaker21 => since.ToString(CultureInfo.InvariantCulture),
        true => yes,
        false => no,
    };

    private static void Write(CibOutput output, ResourceHistory history)
    {
        output.Open("lrm_resource")
            .Text("id", history.ResourceId)
            .NonEmpty("class", history.Agent.Class)
            .Text("provider", history.Agent.Provider)
            .NonEmpty("type", history.Agent.Type)
            .Text("container", history.Container)
            .Positive("shutdown-lock", history.ShutdownLock);
        foreach (var entry in history.Entries)
        {
            Write(output, entry);
        }

        output.Close();
    }

    private static void Write(CibOutput output, HistoryEntry entry)
    {
        entry = output.IsForPacemaker21 ? WithMagic(entry) : entry;
        output.Open("lrm_rsc_op")
            .Text("id", entry.Id)
            .NonEmpty("operation_key", entry.OperationKey)
            .Text("operation", entry.Operation)
            .NonEmpty("crm_feature_set", FeatureSetOf(output, entry))
            .NonEmpty("transition-key", entry.TransitionKey)
            .NonEmpty("transition-magic", entry.TransitionMagic)
            .NonEmpty("exit-reason", entry.ExitReason)
            .NonEmpty("on_node", entry.OnNode)
            .Number("call-id", entry.CallId)
            .Text("rc-code", entry.ExitCode == NoExitCode
                ? null
                : entry.ExitCode.ToString(CultureInfo.InvariantCulture))
            .Text("op-status", entry.Status == OperationStatus.Unknown
                ? null
                : ((int)entry.Status).ToString(CultureInfo.InvariantCulture))
            .Number("interval", (long)entry.Interval.TotalMilliseconds)
            .Positive("last-rc-change", entry.LastChange)
            .Positive("last-run", entry.LastRun)
            .Number("exec-time", entry.ExecTimeMs)
            .Number("queue-time", entry.QueueTimeMs)
            .Text("op-digest", entry.Digest)
            .Text("op-force-restart", entry.ForceRestart)
            .Text("op-restart-digest", entry.RestartDigest)
            .Text("op-secure-params", entry.SecureParameters)
            .Text("op-secure-digest", entry.SecureDigest)
            .Text("migrate_source", entry.MigrateSource)
            .Text("migrate_target", entry.MigrateTarget)
            .Close();
    }

    // Pacemaker's tools fail an assertion without transition-magic, and warn unless the key ends with 36 characters.
    private static HistoryEntry WithMagic(HistoryEntry entry)
    {
        if (entry.TransitionMagic.Length > 0 || entry.TransitionKey.Split(':') is not [_, _, _, var owner] parts)
        {
            return entry;
        }

        var key = string.Join(':', [.. parts[..^1], owner.PadRight(UuidLength, '-')]);
        var code = entry.ExitCode == NoExitCode ? UnknownExitCode : entry.ExitCode;
        return entry with
        {
            TransitionKey = key,
            TransitionMagic = string.Create(CultureInfo.InvariantCulture, $"{(int)entry.Status}:{code};{key}"),
        };
    }

    // Pacemaker exits if it finds a feature set newer than its own.
    private static string FeatureSetOf(CibOutput output, HistoryEntry entry) =>
        output.Dialect != CibDialect.AsWritten && entry.FeatureSet.Length > 0
            ? EmulatedPacemaker.FeatureSet
            : entry.FeatureSet;
}
