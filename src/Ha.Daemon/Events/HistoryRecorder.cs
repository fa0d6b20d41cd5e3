using Ha.Actors.Replication;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.History;
using Ha.InformationBase.Model;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Events;

/// <summary>Records events, configuration revisions and committed changes. Recent ones are kept in memory. If the
/// history is enabled, they are also written to its database and exchanged with nodes that missed them.</summary>
internal sealed class HistoryRecorder : IDisposable
{
    private readonly RevisionLog _revisions = new();
    private readonly ChangeJournal _changes = new();
    private readonly HistoryStore? _store;
    private readonly HistoryExchange? _exchange;

    /// <summary>Starts the history, unless node.conf disables it.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="secrets">Resolves the password of a history database on a server.</param>
    /// <param name="view">Returns the replica's current state.</param>
    /// <param name="send">Sends a direct message to another node.</param>
    /// <param name="report">Called when the history fails or recovers.</param>
    public HistoryRecorder(
        NodeSettings settings, SecretStore secrets, Func<ReplicaView> view, Action<ReplicaMessage.SendDirect> send,
        Action<HistoryStatusMessage> report)
    {
        if (settings.HistoryEvents == 0)
        {
            return;
        }

        var database = new HistorySettings(Path.Combine(settings.StateDirectory, "history.db"))
        {
            Server = settings.HistoryDatabase is { } address ? new HistoryServer(address, settings.Name) : null,
            Password = () => settings.HistoryPassword is { } reference
                ? (secrets.Find(reference, out var secret), secret) : ("", ""),
        };
        _store = new HistoryStore(
            database, HistoryStreams.Of(Events, _revisions, _changes, settings, view), HistoryProcess.Run, report);
        _exchange = new HistoryExchange(
            _store, new BackfillTiming(), () => HistoryBackfill.PeersOf(view()),
            (node, content) => send(new ReplicaMessage.SendDirect(node, content)));
    }

    public PastRevision? LastRevision => _revisions.Latest();

    public EventLog Events { get; } = new();

    /// <summary>True if the history is written to a database.</summary>
    public bool IsPersistent => _store is not null;

    public void OnCommitted(CommitBatch batch)
    {
        Events.Add(batch.Changes, batch.Now, batch.Before.Status, batch.ClockOffset);
        _revisions.Add(batch.View, batch.Changes, batch.Now);
        if (_store is null)
        {
            return;
        }

        _changes.Add(batch.View, batch.Changes, batch.Now, batch.ClockOffset);
        if (!batch.Changes.IsEmpty)
        {
            _store.NotifyNewItems();
        }

        // A new epoch can bring nodes that have the part of the history that this node missed.
        if (batch.Changes.Any(committed => committed.Change is CibChange.StartEpoch))
        {
            _exchange?.Wake();
        }
    }

    public void OnDirectMessage(ReplicaEvent.DirectMessageReceived message) =>
        _exchange?.OnMessage(message.From, message.Content);

    /// <summary>Queries one kind of history record. <paramref name="stream"/> is one of the constants in
    /// <see cref="HistoryStreams"/>.</summary>
    public async Task<HistoryAnswer> Read(string stream, HistoryQuery query, CancellationToken cancel)
    {
        var stored = _store is null ? new HistoryAnswer([], "") : await _store.Read(stream, query, cancel);
        return stream == HistoryStreams.Revisions ? _revisions.With(stored, query) : stored;
    }

    public void Dispose()
    {
        _exchange?.Dispose();
        _store?.Dispose();
    }
}
