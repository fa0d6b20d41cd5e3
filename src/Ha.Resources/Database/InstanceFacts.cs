using System.Globalization;
using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Resources.Database;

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
    private readonly Dictionary<string, string?> _published = new(StringComparer.Ordinal);

    public IClusterFacts Cluster => facts;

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
        _position,
        string.Create(CultureInfo.InvariantCulture, $"{pollId} {own.SystemId} {own.Position} {(own.IsAtRest ? "rest" : "primary")}"),
        cancel);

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
        .Select(node => (Node: node, Parts: (facts.Attribute(node, _position) ?? "").Split(' ')))
        .Where(one => one.Parts is [var asked, _, _, _] && (pollId is null || asked == pollId))
        .Select(one => ulong.TryParse(one.Parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            && WalPosition.TryParse(one.Parts[2], out var position)
                ? new DataReport(one.Node, id, position, one.Parts[3] == "rest") : null)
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

    /// <summary>True if this node is the recorded primary and a standby could replace it immediately. Only synchronous
    /// standbys that are cluster members and have a positive promotion score count. There must be enough of them to
    /// include one with every acknowledged transaction, and to leave enough others to acknowledge the new primary's
    /// commits.</summary>
    public bool HasSuccessors
    {
        get
        {
            if (Record is not { Needed: > 0 } record || record.Primary != facts.Self)
            {
                return false;
            }

            var heirs = facts.Members.Count(node => record.SyncStandbys.Contains(node) && ScoreOf(node) > 0);
            return heirs > record.Needed && heirs + record.Needed > record.SyncStandbys.Count;
        }
    }

    /// <summary>Publishes the duration of each failover phase, for the event log.</summary>
    public Task<string> PublishTimings(string text, CancellationToken cancel) =>
        SetIfChanged($"{type}-takeover-{resource}", SafeText.Of(text), cancel);

    /// <summary>Publishes a warning about this node's server for the administrator. Empty text removes it.</summary>
    public Task<string> PublishNote(string text, CancellationToken cancel) =>
        SetIfChanged(_note, text.Length == 0 ? null : SafeText.Of(text), cancel);

    /// <summary>Sets an agent-specific attribute of this node, or removes it if the value is null.</summary>
    public Task<string> Publish(string word, string? value, CancellationToken cancel) =>
        SetIfChanged($"{type}-{word}-{resource}", value, cancel);

    /// <summary>Returns a node's agent-specific attribute, or null if it is not set.</summary>
    public string? Published(string node, string word) => facts.Attribute(node, $"{type}-{word}-{resource}");

    /// <summary>The name of the cluster option with which an administrator accepts possible data loss.</summary>
    public string AcceptLossOption => $"{type}-accept-loss";

    /// <summary>The serial of the sync record for which an administrator has accepted data loss; 0 for none.</summary>
    public long AcceptedLoss => long.TryParse(
        facts.Option(AcceptLossOption), NumberStyles.None, CultureInfo.InvariantCulture, out var serial)
            ? serial : 0;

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
