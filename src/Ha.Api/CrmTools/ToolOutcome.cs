using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.CrmTools;

/// <summary>The outcome of an emulated Pacemaker tool: the output to print or the effect to perform. The nested records
/// are the only cases.</summary>
internal closed record ToolOutcome
{
    /// <summary>Returns the outcome that commits the changes in order.</summary>
    public static ToolOutcome Of(IReadOnlyList<CibChange> changes) =>
        changes.Count == 0 ? new Print("") : new Change(changes[^1]) { Before = [.. changes.SkipLast(1)] };

    /// <summary>Prints the text and exits with <see cref="Code"/>.</summary>
    public sealed record Print(string Text) : ToolOutcome
    {
        /// <summary>The exit status; 0 unless it conveys a result, as with crm_diff.</summary>
        public int Code { get; init; }

        /// <summary>A file to write first; null for none.</summary>
        public (string Path, string Text)? File { get; init; }
    }

    /// <summary>Submits a change to the replicated log, and succeeds once it is committed.</summary>
    public sealed record Change(CibChange Wanted) : ToolOutcome
    {
        /// <summary>The changes to commit first.</summary>
        public ValueList<CibChange> Before { get; init; }

        /// <summary>What the tool's options have agreed to.</summary>
        public Consents Consents { get; init; } = Consents.SideEffects;

        /// <summary>A new configuration that follows other changes. The gate must accept it before the first of them is
        /// committed.</summary>
        public CibChange? LateRevision => All.Skip(1).FirstOrDefault(one => one is CibChange.SetConfiguration);

        public IEnumerable<CibChange> All => Before.Append(Wanted);
    }

    /// <summary>Submits a change, if there is one, and waits until the cluster is idle.</summary>
    public sealed record Wait(CibChange? Wanted, TimeSpan Limit) : ToolOutcome;

    /// <summary>Writes the text to the file named by CIB_file.</summary>
    public sealed record Rewrite(string Text) : ToolOutcome;

    /// <summary>Submits a fencing request and waits until the request with this ID completes. If the change to submit
    /// is null, the request is already pending and the tool only waits for it.</summary>
    public sealed record Fencing(CibChange? Wanted, string Id) : ToolOutcome;

    /// <summary>Changes a node attribute after a dampening delay, as attrd_updater --delay does. The delayed values of
    /// this attribute on other nodes take effect at the same time. A delay of 0 changes the attribute at once and
    /// discards its delayed value.</summary>
    /// <param name="Node">The name of the node that has the attribute.</param>
    /// <param name="Name">The attribute's name.</param>
    /// <param name="Value">The new value; null to delete the attribute.</param>
    /// <param name="Seconds">The delay in seconds.</param>
    public sealed record Dampen(string Node, string Name, string? Value, long Seconds) : ToolOutcome;

    /// <summary>Prints an error and exits with the given Pacemaker exit status.</summary>
    public sealed record Fail(int ExitCode, string Text) : ToolOutcome
    {
        /// <summary>Returns a refusal of the gate. These tools have none of the options that it names.</summary>
        public static Fail Of(ErrorReply refusal) =>
            refusal.Findings?.Where(one => one.Refuses).ToList() is not [var first, ..] open
            || first.Consent == FindingReply.Never
                ? new(refusal.Code, refusal.Text)
                : new(refusal.Code, $"{string.Join(' ', open.Select(one => one.Text))} Nothing was changed. " + (first.Code == RemovalRule.Code
                    ? "To delete a resource, name it: use 'cibadmin --delete', 'pcs resource delete', or 'pcs cluster cib-push' with diff-against."
                    : $"If that is intended, make the change with 'ha apply'. {first.Fix}"));
    }
}

/// <summary>The inputs of an emulated Pacemaker tool, other than its options.</summary>
/// <param name="Cib">The committed state.</param>
/// <param name="Node">The name of the local node.</param>
/// <param name="HasQuorum">True if the node is in an active epoch or has enough votes to form one.</param>
/// <param name="Resource">The resource instance whose agent is calling the tool; null if the caller is not an
/// agent.</param>
internal sealed record ToolContext(Cib Cib, string Node, bool HasQuorum, string? Resource)
{
    /// <summary>Returns the catalog of built-in agents. cibadmin uses their checks to validate a new configuration
    /// before sending it to the cluster. Not needed when the tool works on a file.</summary>
    public Func<AgentCatalog> Agents { get; init; } =
        static () => throw new InvalidOperationException("the tool was not given the built-in agents");

    /// <summary>The nodes that this node can reach now; null if unknown. Without an epoch, the CIB is out of
    /// date.</summary>
    public ValueList<string>? Reachable { get; init; }

    /// <summary>True if a handler of DRBD is the caller.</summary>
    public bool IsFromDrbd { get; init; }

    /// <summary>True if someone other than an agent calls the tool through ha-pacemaker-tools.</summary>
    public bool IsFromPackage { get; init; }

    /// <summary>The Unix time, the user and the node of the last revision.</summary>
    public (long At, string User, string Node) LastChange { get; init; } = (0, "", "");

    /// <summary>The current Unix time in seconds.</summary>
    public long Now { get; init; }

    /// <summary><see cref="Now"/> as a time of the cluster clock, which the times in the CIB follow.</summary>
    public long ClusterNow => ClockCorrection.ToCluster(Cib, Now);

    /// <summary>The content of CIB_file, on which the tool works instead of the cluster; null if the variable is not
    /// set.</summary>
    public string? FileText { get; init; }

    /// <summary>The contents of the input files, such as --xml-file or --xml-pipe; null if there are none.</summary>
    public ValueList<string>? InputTexts { get; init; }

    /// <summary>Returns the context for a node without an epoch, where no coordinator manages the resources. As in
    /// Pacemaker, a partition without quorum may still name its DC, but never one that is unreachable. With quorum, a
    /// DC would tell monitoring that all is well.</summary>
    public ToolContext WithoutEpoch()
    {
        var keepsCoordinator =
            !HasQuorum && Cib.FindCoordinator() is { } last && Reachable?.Contains(last.Name) is true;
        var status = Cib.Status with
        {
            HasQuorum = HasQuorum,
            CoordinatorId = keepsCoordinator ? Cib.Status.CoordinatorId : null,
        };
        return this with { Cib = Cib with { Status = status } };
    }

    /// <summary>Returns the context for a node without an epoch. Its CIB still shows what ran before the host booted,
    /// and what the node has stopped or found failed since.</summary>
    public ToolContext WithoutOutdatedHistory(LocalFacts local)
    {
        bool HasEnded(string id) => local.HasStopped(id) || local.ResultOf(id)?.Failure is not null;
        var nodes = Cib.Status.Nodes.Select(state => state with
        {
            History = !local.WasActive ? [] : [.. state.History.Where(
                one => state.Name != Node || !HasEnded(InstanceId.ResourceOf(one.ResourceId)))],
        });
        return this with { Cib = Cib with { Status = Cib.Status with { Nodes = [.. nodes] } } };
    }
}
