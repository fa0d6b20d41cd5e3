using Ha.Actors.Replication;
using Ha.History;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>The configurations that the cluster had lately, until the history has them.</summary>
internal sealed class RevisionLog
{
    /// <summary>How many are kept in memory.</summary>
    private const int Limit = 20;

    private readonly Lock _gate = new();
    private readonly Queue<(PastRevision Revision, CibChange.SetConfiguration Content)> _revisions = new();
    private long _last;

    /// <summary>Adds what committed changes made current. Quick: the configurations are written out later.</summary>
    /// <param name="view">The state after them.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="at">The time of day.</param>
    public void Add(ReplicaView view, ValueList<CommittedChange> changes, DateTimeOffset at)
    {
        var made = changes.Where(one => one is { Refusal.Length: 0, Change: CibChange.SetConfiguration }).ToList();
        lock (_gate)
        {
            var revision = view.Cib.Revision - made.Count;
            foreach (var committed in made)
            {
                var content = (CibChange.SetConfiguration)committed.Change;
                Add(
                    new PastRevision
                    {
                        Number = ++revision,
                        At = at,
                        Who = PlainText.Line(committed.Principal),
                        From = NodeOf(committed.RequestId, view.Cib.Status),
                        Why = PlainText.Line(content.Reason),
                    },
                    content);
            }

            // Made while this node was away, or before it kept any.
            if (view.IsActive && view.Cib.Revision > _last)
            {
                Add(
                    new PastRevision { Number = view.Cib.Revision, At = at },
                    new CibChange.SetConfiguration(view.Cib.Configuration, view.Cib.SourceText, null, ""));
            }
        }
    }

    /// <summary>Those with a higher number, oldest first.</summary>
    public IReadOnlyList<PastRevision> After(long number)
    {
        List<(PastRevision Revision, CibChange.SetConfiguration Content)> found;
        lock (_gate)
        {
            found = [.. _revisions.Where(one => one.Revision.Number > number)];
        }

        return [.. found.Select(one => one.Revision with { Content = Pack(one.Content) })];
    }

    /// <summary>Adds to what the history answered what it does not have yet.</summary>
    public HistoryAnswer With(HistoryAnswer kept, HistoryQuery query)
    {
        var last = kept.Items.Count > 0 ? kept.Items[^1].Number : 0;
        var latest = After(Math.Max(last, query.Above)).Where(query.IsWanted);
        return kept with { Items = [.. kept.Items.Concat(latest).TakeLast(query.Max)] };
    }

    /// <summary>The configuration that is in a revision.</summary>
    /// <returns>Null where a later version of this program wrote it.</returns>
    public static CibChange.SetConfiguration? Unpack(PastRevision revision)
    {
        return CibCodec.TryDecode(PastContent.Unpack(revision.Content), out CibChange? change, out _)
            ? change as CibChange.SetConfiguration : null;
    }

    // A request begins with its program's number; a node reports that, and after a dot how often it began anew.
    private static string NodeOf(string requestId, Status status) => status.Nodes.FirstOrDefault(node =>
        node.Incarnation.Length > 0 && node.Incarnation.Split('.')[0] == requestId.Split('-')[0])?.Name ?? "";

    private static byte[] Pack(CibChange.SetConfiguration content) =>
        PastContent.Pack(CibCodec.Encode(content with { ExpectedRevision = null, Reason = "" }));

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
