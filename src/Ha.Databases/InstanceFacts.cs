using System.Collections.Concurrent;
using System.Globalization;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Settings;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;

namespace Ha.Databases;

/// <summary>The state that the instances of one database resource share through the cluster: their node attributes and
/// the committed <see cref="SyncRecord"/>.</summary>
/// <param name="resource">The resource ID.</param>
/// <param name="type">The agent type, which prefixes the attribute names.</param>
internal sealed class InstanceFacts(IClusterFacts facts, string resource, string type = "postgresql")
{
    private readonly string _position = $"{type}-position-{resource}";
    private readonly string _question = $"{type}-question-{resource}";
    private readonly string _primary = $"{type}-primary-{resource}";
    private readonly string _note = $"{type}-note-{resource}";
    private readonly string _record = $"{type}-record-{resource}";
    private readonly string _score = $"master-{resource}";
    private volatile CachedRecord? _read;
    private readonly ConcurrentDictionary<string, string?> _published = new(StringComparer.Ordinal);

    public IClusterFacts Cluster => facts;

    public string Resource => resource;

    /// <summary>False once the resource has been removed, renamed, or given another agent.</summary>
    public bool IsConfigured => facts.IsConfigured(resource, type);

    /// <summary>The committed sync record; null before the first promotion.</summary>
    public SyncRecord? Record
    {
        get
        {
            // Cache the parsed record, because each reconcile pass reads it many times.
            var text = facts.Option(_record);
            if (_read is not { } read || read.Text != text)
            {
                _read = read = new CachedRecord(text, SyncRecord.TryParse(text, out var record) ? record : null);
            }

            return read.Record;
        }
    }

    private sealed record CachedRecord(string? Text, SyncRecord? Record);

    /// <summary>Commits a new sync record by compare-and-swap: it fails unless the current record still equals
    /// <paramref name="seen"/>.</summary>
    public Task<string> CommitRecord(SyncRecord? seen, SyncRecord next, CancellationToken cancel) =>
        facts.SetOption(_record, seen?.Text ?? "", next.Text, cancel);

    /// <summary>The IDs of the promotion polls (requests for this node's position; see <see cref="PromotionPoll"/>)
    /// that other nodes have open.</summary>
    /// <remarks>A poll that was started to replace an earlier primary is obsolete and is left out.</remarks>
    public IEnumerable<string> OpenPolls => Others.Select(node => facts.Attribute(node, _question))
        .OfType<string>().Where(text => text.Split('|') is [.., var primary] && primary == (Record?.Primary ?? "-"));

    /// <summary>Builds the ID of a promotion poll from the candidate's name, a timestamp, a counter and the primary to
    /// be replaced.</summary>
    public static string PollIdOf(string self, long at, long number, string? primary) =>
        string.Create(CultureInfo.InvariantCulture, $"{self}|{at}|{number}|{primary ?? "-"}");

    /// <summary>Returns the node that started a promotion poll.</summary>
    public static string CandidateOf(string pollId) => pollId.Split('|')[0];

    /// <summary>Starts a promotion poll, which asks all nodes for their replication position. Null withdraws the
    /// poll.</summary>
    public Task<string> SetPoll(string? pollId, CancellationToken cancel) => SetIfChanged(_question, pollId, cancel);

    /// <summary>Publishes this node's replication position, either in answer to a promotion poll or
    /// unsolicited.</summary>
    public Task<string> PublishPosition(string pollId, DataReport own, CancellationToken cancel) => SetIfChanged(
        _position, $"{pollId} {own.Text}", cancel);

    /// <summary>Publishes this node's final position after it has stopped being the primary named in the record. A
    /// promotion candidate can use this position without asking for it. The position cannot become stale, because only
    /// a promotion advances it, and a promotion first commits a new record.</summary>
    public Task<string> PublishFinalPosition(SyncRecord record, DataReport own, CancellationToken cancel) =>
        PublishPosition(EndOf(record), own, cancel);

    /// <summary>Returns the answers to a promotion poll, plus the final position of the last primary if it published
    /// one.</summary>
    public ValueList<DataReport> Answers(string pollId) => Reports(pollId)
        .Concat(Record is { } record ? Reports(EndOf(record)).Where(report => report.Node == record.Primary) : [])
        .ToValueList();

    private static string EndOf(SyncRecord record) => string.Create(CultureInfo.InvariantCulture, $"end-{record.Serial}");

    /// <summary>Returns the positions that other nodes published in answer to the given poll, or to any poll if it is
    /// null.</summary>
    public ValueList<DataReport> Reports(string? pollId) => Others
        .Select(node => facts.Attribute(node, _position)?.Split(' ', 2) is [var asked, var text]
            && (pollId is null || asked == pollId) ? DataReport.Parse(node, text) : null)
        .OfType<DataReport>()
        .ToValueList();

    /// <summary>Publishes that this node's server is the primary.</summary>
    /// <param name="fork">The LSN at which its timeline began; null if unknown.</param>
    /// <param name="isReady">True once a former primary can be rewound from this server.</param>
    public Task<string> PublishPrimary(ulong? fork, bool isReady, CancellationToken cancel) =>
        SetIfChanged(_primary, $"{WalPosition.TextOf(fork ?? 0)} {(isReady ? "ready" : "new")}", cancel);

    /// <summary>Removes the attribute that marks this node's server as the primary.</summary>
    public Task<string> ClearPrimary(CancellationToken cancel) => SetIfChanged(_primary, null, cancel);

    /// <summary>Returns the values that a node published with <see cref="PublishPrimary"/>, or null if the node is not
    /// a primary.</summary>
    public (ulong Fork, bool IsReady)? PrimaryAt(string node) =>
        facts.Attribute(node, _primary)?.Split(' ') is [var fork, var word] && WalPosition.TryParseLsn(fork,
            out var lsn)
            ? (lsn, word == "ready") : null;

    /// <summary>Sets this node's promotion score, or removes it if the score is null.</summary>
    public Task<string> PublishScore(int? score, CancellationToken cancel) =>
        SetIfChanged(_score, score?.ToString(CultureInfo.InvariantCulture), cancel);

    /// <summary>Returns a node's promotion score, or null if it has none.</summary>
    public int? ScoreOf(string node) => int.TryParse(
        facts.Attribute(node, _score), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var score)
            ? score : null;

    /// <summary>Adds an entry to the event log. The text follows the names of the resource and the node.</summary>
    public Task<string> PublishEvent(string text, CancellationToken cancel) =>
        SetIfChanged($"{type}-takeover-{resource}", SafeText.Of(text), cancel);

    /// <summary>Publishes whether clients may read from this node's replica.</summary>
    public Task<string> PublishReadable(bool isReadable, CancellationToken cancel) =>
        SetIfChanged(DatabaseNames.Readable(resource), isReadable ? "1" : null, cancel);

    /// <summary>Publishes a warning about this node's server for the administrator. Empty text removes it.</summary>
    public Task<string> PublishNote(string text, CancellationToken cancel) =>
        SetIfChanged(_note, text.Length == 0 ? null : SafeText.Of(text), cancel);

    /// <summary>Publishes what keeps this node's server from serving its clients. Null removes it.</summary>
    public Task<string> PublishFinding(Finding? finding, CancellationToken cancel) =>
        SetIfChanged(Finding.Prefix + resource, finding is null ? null : SafeText.Of(finding.Value), cancel);

    /// <summary>Sets an agent-specific attribute of this node, or removes it if the value is null.</summary>
    public Task<string> Publish(string word, string? value, CancellationToken cancel) =>
        SetIfChanged(DatabaseNames.Of(type, word, resource), value, cancel);

    /// <summary>Returns a node's agent-specific attribute, or null if it is not set.</summary>
    public string? Published(string node, string word) => facts.Attribute(node, DatabaseNames.Of(type, word, resource));

    /// <summary>Returns an agent-specific cluster option, or empty if it is not set.</summary>
    public string Option(string word) => facts.Option(DatabaseNames.Of(type, word, resource)) ?? "";

    /// <summary>Changes an agent-specific cluster option. Fails if another node changes it at the same time.</summary>
    public Task<string> UpdateOption(string word, Func<string, string> change, CancellationToken cancel) =>
        Option(word) is var seen && change(seen) is var next && next == seen ? Task.FromResult("")
            : facts.SetOption(DatabaseNames.Of(type, word, resource), seen, next, cancel);

    /// <summary>Publishes something about the primary that the replicas still need after its host has failed.</summary>
    public Task<string> PublishOption(string word, string value, CancellationToken cancel) =>
        UpdateOption(word, _ => $"{facts.Self} {value}", cancel);

    /// <summary>Returns what the recorded primary has set with <see cref="PublishOption"/>; null for nothing.</summary>
    public string? OptionOfPrimary(string word) =>
        Option(word).Split(' ', 2) is [var node, var value] && node == Record?.Primary ? value : null;

    /// <summary>Publishes a <see cref="SwitchoverAnswer"/>.</summary>
    public Task<string> PublishSwitchover(string? answer, CancellationToken cancel) =>
        SetIfChanged(SwitchoverAnswer.Prefix + resource, answer, cancel);

    /// <summary>See <see cref="ClusterView.UncheckedAfter"/>.</summary>
    public WalPosition? UncheckedAfter => UncheckedNodes.PositionOf(Option(DatabaseNames.Unchecked), Cluster.Self);

    /// <summary>The administrator's permission to promote a server that may lack acknowledged transactions; null if
    /// there is none for the current record.</summary>
    public AcceptedLoss? AcceptedLoss =>
        AcceptedLoss.Parse(Option(DatabaseNames.AcceptLoss)) is { } own && own.Serial == (Record?.Serial ?? 0) ? own
        : AcceptedLoss.Parse(facts.Option(SharedAcceptLoss) ?? "") is { Serial: > 0 } shared
            && shared.Serial == Record?.Serial ? shared : null;

    /// <summary>Clears the option that accepts a loss for all resources of this agent, so that it applies only
    /// once.</summary>
    public Task<string> ClearSharedAcceptLoss(long serial, CancellationToken cancel) =>
        facts.Option(SharedAcceptLoss) is { } seen && AcceptedLoss.Parse(seen)?.Serial == serial
            ? facts.SetOption(SharedAcceptLoss, seen, "0", cancel) : Task.FromResult("");

    /// <summary>True if a node has the given permanent attribute, such as <see cref="DatabaseNames.NoSync"/>.</summary>
    public bool IsMarked(string node, string mark) => BooleanText.IsTrue(facts.PermanentAttribute(node, mark));

    /// <summary>True if commits need not wait for a replica whose faulty link would slow each of them.</summary>
    public bool SlowsCommits(string node, bool mayWriteAlone) => mayWriteAlone && facts.LosesPackets(node);

    /// <summary>True if the resource is in maintenance mode or unmanaged on this node.</summary>
    public bool IsPaused => IsPausedOn(facts.Self);

    /// <summary>True if the resource is in maintenance mode or unmanaged on a node.</summary>
    public bool IsPausedOn(string node) => facts.IsUnmanaged(resource, node);

    /// <summary>True if the node that the record names is a member and runs as the primary.</summary>
    public bool IsPrimaryUp =>
        Record is { } record && facts.Members.Contains(record.Primary) && PrimaryAt(record.Primary) is not null;

    /// <summary>Returns a snapshot of the shared state, for <see cref="DatabaseMachine"/>.</summary>
    /// <param name="final">The position at which this node's server was last demoted, if this daemon saw it.</param>
    public ClusterView View(FinalPosition? final)
    {
        var (self, record, members, isPaused) = (facts.Self, Record, facts.Members, IsPaused);
        final = final?.Serial == record?.Serial ? final : null;
        final ??= record?.Primary == self ? FinalPosition.Parse(Option(DatabaseNames.Stopped)) : null;
        return new ClusterView(resource, self, record, facts.Nodes, members)
        {
            Off = facts.Nodes.Where(node => !members.Contains(node) && facts.IsOff(node)).ToValueList(),
            IsPrimaryUp = record is not null && members.Contains(record.Primary)
                && PrimaryAt(record.Primary) is not null,
            Reports = Reports(null),
            IsPaused = isPaused,
            LossyEra = int.TryParse(Option(DatabaseNames.LossyEra), CultureInfo.InvariantCulture, out var era)
                ? era : 0,
            Scores = members.Where(node => isPaused || !IsPausedOn(node))
                .Select(node => (Node: node, Score: ScoreOf(node))).Where(one => one.Score is not null)
                .Select(one => (one.Node, one.Score!.Value)).ToValueList(),
            Unready = members.Select(node => (Node: node, Why: Published(node, DatabaseNames.Unready) ?? ""))
                .Where(one => one.Why.Length > 0).ToValueList(),
            Replicas = members.Where(node => !IsPausedOn(node) && (Published(node, DatabaseNames.Lag) is not null
                || facts.Attribute(node, DatabaseNames.Readable(resource)) is not null)).ToValueList(),
            Changes = members.Select(node => (Node: node, Text: Published(node, DatabaseNames.Change)))
                .Where(one => one.Text is not null).Select(one => (one.Node, ChangeResult.Parse(one.Text!)))
                .ToValueList(),
            Accepted = AcceptedLoss,
            IsUnfenced = BooleanText.IsTrue(facts.Option(UnfencedPair.Option)),
            HasWrittenAlone = OptionOfPrimary(DatabaseNames.Connected) == DatabaseNames.NotConnected,
            MayBeOutdated = Option(DatabaseNames.Outdated) == record?.Serial.ToString(CultureInfo.InvariantCulture),
            Final = final is not null && final.Serial == record?.Serial ? final.Position : null,
            UncheckedAfter = UncheckedAfter,
            Request = Published(self, DatabaseNames.Request) ?? "",
            NeverPromotes = IsMarked(self, DatabaseNames.NoPromote) || IsMarked(self, DatabaseNames.NoSync),
            NeverAcknowledges = IsMarked(self, DatabaseNames.NoSync),
            ServesNoReads = IsMarked(self, DatabaseNames.NoReads),
        };
    }

    // The option of earlier releases, which does not name a resource.
    private string SharedAcceptLoss => $"{type}-accept-loss";

    private IEnumerable<string> Others => facts.Nodes.Where(node => node != facts.Self);

    // Skips the commit if the value is unchanged. An attribute that the cluster has cleared, as it does when a node
    // leaves, is published again.
    private async Task<string> SetIfChanged(string name, string? value, CancellationToken cancel)
    {
        if (facts.Attribute(facts.Self, name) == value
            && (!_published.TryGetValue(name, out var published) || published == value))
        {
            return "";
        }

        var error = await facts.SetAttribute(name, value, cancel);
        if (error.Length == 0)
        {
            _published[name] = value;
        }

        return error;
    }
}
