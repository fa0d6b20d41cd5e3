namespace Ha.Api.Replies;

/// <summary>A request that concerns the cluster's hosts and does not go through the replicated log. A client posts it
/// to /v1/hosts, and daemons send it to each other.</summary>
/// <param name="Kind">One of the constants of <see cref="HostRequestKind"/>.</param>
internal sealed record HostRequest(string Kind)
{
    /// <summary>The name of a secret, node, command or step, depending on the kind.</summary>
    public string Name { get; set; } = "";

    /// <summary>A secret's value; null to remove the secret.</summary>
    public string? Value { get; set; }

    /// <summary>The arguments.</summary>
    public IReadOnlyList<string> Words { get; set; } = [];

    /// <summary>The nodes that are to carry out the request.</summary>
    public IReadOnlyList<string> Nodes { get; set; } = [];

    public bool IsDryRun { get; set; }

    /// <summary>True to change a secret on one node only.</summary>
    public bool IsLocal { get; set; }

    /// <summary>True to replace the values of a secret that were set on single nodes.</summary>
    public bool ReplacesLocal { get; set; }

    public byte[]? Data { get; set; }
}

/// <summary>The kinds of <see cref="HostRequest"/>. Nodes of different releases exchange these names.</summary>
internal static class HostRequestKind
{
    public const string Ping = "ping";
    public const string SetSecret = "set-secret";
    public const string ListSecrets = "list-secrets";
    public const string ExchangeSecrets = "exchange-secrets";

    /// <summary>Tells a witness which versions of the secrets the sender has, so that it can drop its copies.</summary>
    public const string DropSecrets = "drop-secrets";
    public const string RotateKey = "rotate-key";
    public const string KeyStep = "key-step";
    public const string CheckAddresses = "check-addresses";
    public const string ReadNodes = "read-nodes";
    public const string RemoveNode = "remove-node";
    public const string Stop = "stop";
    public const string Dissolve = "dissolve";
    public const string Report = "report";
    public const string Logs = "logs";
    public const string ReachAddresses = "reach-addresses";
    public const string PortStep = "port-step";
    public const string Command = "command";

    /// <summary>Asks what the host finds wrong with a new configuration.</summary>
    public const string Inspect = "inspect";

    /// <summary>Only records in the audit log that the client writes a backup.</summary>
    public const string Backup = "backup";
}

/// <summary>One node's answer to a <see cref="HostRequest"/>.</summary>
/// <param name="Node">The node.</param>
/// <param name="State">One of the constants of this type.</param>
/// <param name="Text">Details, as full sentences; may be empty.</param>
internal sealed record HostAnswer(string Node, string State, string Text = "")
{
    public const string Ok = "ok";
    public const string Failed = "failed";
    public const string Unreachable = "unreachable";

    /// <summary>The node runs an older release, or the cluster uses corosync.</summary>
    public const string Unsupported = "unsupported";

    /// <summary>The asking node is not in the answering node's list.</summary>
    public const string NotMember = "not-member";

    /// <summary>The asking host may be a copy of the node that it wants removed.</summary>
    public const string Duplicate = "duplicate";

    /// <summary>The node's member list has another key for the sender.</summary>
    public const string KeyRefused = "key-refused";

    /// <summary>Returns the problems of all nodes that did not carry out a request; empty if there are none.</summary>
    public static string Problems(IEnumerable<HostAnswer> answers) =>
        string.Join(' ', answers.Where(answer => answer.State != Ok).Select(answer => answer.Problem()));

    /// <summary>The node keeps a value of the secret that was set on that node only.</summary>
    public const string KeptLocal = "kept-local";

    public bool Changed { get; set; }

    /// <summary>The other node on which the same command was last run for this secret, if any.</summary>
    public string? LastChangedOn { get; set; }

    public IReadOnlyList<string>? Words { get; set; }

    public byte[]? Data { get; set; }

    /// <summary>Returns a sentence that explains a state other than <see cref="Ok"/>.</summary>
    public string Problem() => Text.Length > 0 ? $"{Node}: {Text}" : State switch
    {
        Unreachable => $"The ha daemon on {Node} is unreachable.",
        Unsupported => $"{Node} does not support this request. Clusters that use corosync cannot pass it between nodes. If yours does not use corosync, run 'ha version' to check for an older ha on {Node}.",
        KeyRefused => $"{Node} does not accept this node's key. Run 'ha node add NAME' there, and the printed join command here.",
        NotMember => $"{Node} does not list this node as a member.",
        _ => $"The request failed on {Node}. Run 'journalctl -u ha' there to look for the cause.",
    };
}

/// <summary>The answers to a <see cref="HostRequest"/>. Schema ha/hosts/1.</summary>
internal sealed record HostsReply
{
    public string Schema { get; init; } = "ha/hosts/1";

    public required IReadOnlyList<HostAnswer> Answers { get; init; }
}

/// <summary>The result of <c>ha restore --host</c>. Schema ha/restore/1.</summary>
internal sealed record RestoreReply
{
    public string Schema { get; init; } = "ha/restore/1";

    /// <summary>The node on which the backup was made; omitted if an older release made it.</summary>
    public string? Node { get; init; }

    /// <summary>The files that were written, or would be in a dry run.</summary>
    public required IReadOnlyList<string> Files { get; init; }

    public required bool Changed { get; init; }
}
