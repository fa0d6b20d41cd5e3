using Ha.Actors.Replication;
using Ha.History;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Events;

/// <summary>Buffers recent configuration revisions in memory until they are written to the history.</summary>
internal sealed class RevisionLog
{
    private const int Limit = 20;

    private readonly Lock _gate = new();
    private readonly Queue<(PastRevision Revision, CibChange.SetConfiguration Content)> _revisions = new();
    private long _last;

    /// <summary>Records the revisions created by committed changes. Encoding is deferred, so this call is
    /// fast.</summary>
    /// <param name="view">The state after the changes.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="at">The current wall-clock time.</param>
    public void Add(ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset at)
    {
        var made = changes.Where(one => one is { Refusal.Length: 0, Change: CibChange.SetConfiguration }).ToList();
        lock (_gate)
        {
            var revision = view.Cib.Revision - made.Count;
            foreach (var committed in made)
            {
                var content = (CibChange.SetConfiguration)committed.Change;

                // A node that catches up does not know when an older revision was applied. Without an origin, the
                // revision is replaced by the copy of a node that was there.
                var isCurrent = view.Epoch is EpochState.Active active && active.Number == committed.Epoch;
                Add(
                    new PastRevision
                    {
                        Number = ++revision,
                        At = at,
                        Who = PlainText.Line(committed.Principal),
                        From = isCurrent ? NodeOf(committed.RequestId, view.Cib.Status) : "",
                        Why = PlainText.Line(content.Reason),
                    },
                    content);
            }

            // The current revision was applied while this node was offline or before it recorded revisions, so its
            // author is unknown.
            if (view.IsActive && view.Cib.Revision > _last)
            {
                Add(
                    new PastRevision { Number = view.Cib.Revision, At = at },
                    new CibChange.SetConfiguration(view.Cib.Configuration, view.Cib.SourceText, null, ""));
            }
        }
    }

    /// <summary>Returns the latest revision without its content, or null.</summary>
    public PastRevision? Latest()
    {
        lock (_gate)
        {
            return _revisions.LastOrDefault().Revision;
        }
    }

    /// <summary>Returns the revisions above the given number, oldest first.</summary>
    public IReadOnlyList<PastRevision> After(long number)
    {
        List<(PastRevision Revision, CibChange.SetConfiguration Content)> found;
        lock (_gate)
        {
            found = [.. _revisions.Where(one => one.Revision.Number > number)];
        }

        return [.. found.Select(one => one.Revision with { Content = Pack(one.Content) })];
    }

    /// <summary>Extends a history query's result with the revisions that have not been written yet.</summary>
    public HistoryAnswer With(HistoryAnswer kept, HistoryQuery query)
    {
        var last = kept.Items.Count > 0 ? kept.Items[^1].Number : 0;
        var latest = After(Math.Max(last, query.Above)).Where(query.IsWanted);
        return kept with { Items = [.. kept.Items.Concat(latest).TakeLast(query.Max)] };
    }

    /// <summary>Decodes the configuration stored in a revision.</summary>
    /// <returns>Null if it cannot be decoded, as when a newer version of ha wrote it.</returns>
    public static CibChange.SetConfiguration? Unpack(PastRevision revision)
    {
        return CibCodec.TryDecode(HistoryCompression.Decompress(revision.Content), out CibChange? change, out _)
            ? change as CibChange.SetConfiguration : null;
    }

    // Returns the node on which a request was made, or an empty string if unknown. A request ID starts with the
    // daemon's incarnation ID. The status holds the same ID for each node, followed by a dot and a counter.
    private static string NodeOf(string requestId, Status status) => status.Nodes.FirstOrDefault(node =>
        node.Incarnation.Length > 0 && node.Incarnation.Split('.')[0] == requestId.Split('-')[0])?.Name ?? "";

    private static byte[] Pack(CibChange.SetConfiguration content) =>
        HistoryCompression.Compress(CibCodec.Encode(content with { ExpectedRevision = null, Reason = "" }));

    private void Add(PastRevision revision, CibChange.SetConfiguration content)
    {
        _last = revision.Number;
        _revisions.Enqueue((revision, content));
        if (_revisions.Count > Limit)
        {
            _revisions.Dequeue();
        }
    }
}
