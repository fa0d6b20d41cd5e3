using Akka.Actor;

namespace Ha.History;

/// <summary>Flushes a node's spooled history into its database. Runs in a short-lived separate process, because the
/// persistence libraries would otherwise stay in the daemon's memory permanently.</summary>
public static class HistoryWriter
{
    /// <summary>Performs one flush. It is idempotent: a repeat after an interruption adds only the missing
    /// items.</summary>
    public static HistoryWriteResult Run(HistoryWriteJob order)
    {
        try
        {
            // Take an exclusive lock, because a writer from before a daemon restart may still be running.
            using var one = new FileStream(order.Path + ".lock", new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                Share = FileShare.None,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
            var database = HistoryDatabase.Of(order.Path, order.Server, order.Password);
            var note = database.Prepare();
            var trouble = Write(order, database);
            foreach (var (stream, limit) in trouble.Length == 0 ? order.Limits : new Dictionary<string, long>())
            {
                if (HistorySpool.Read(order.Spool, HistorySpool.BackfillStreamOf(stream))
                    .ToList() is { Count: > 0 } told)
                {
                    BackfilledItems.Write(database, stream, told, limit);
                }
            }

            return new HistoryWriteResult(trouble, note);
        }
        catch (Exception e) when (HistoryErrors.IsRetryable(e))
        {
            return new HistoryWriteResult(e.Message, "");
        }
    }

    private static string Write(HistoryWriteJob order, HistoryDatabase database)
    {
        var work = order.Limits.Select(stream =>
        {
            var last = HistoryReader.LastNumber(database, [], stream.Key);
            return (
                Id: database.IdOf(stream.Key), stream.Value,
                Items: HistorySpool.Read(order.Spool, stream.Key).Where(item => item.Number > last).ToList());
        }).Where(stream => stream.Items.Count > 0).ToList();
        if (work.Count == 0)
        {
            return "";
        }

        using var system = HistorySystem.Start(database);
        var ends = work.Select(stream =>
        {
            var end = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            Action<string> tell = trouble => end.TrySetResult(trouble);
            system.ActorOf(Props.Create(() => new StreamActor(stream.Id, stream.Value, stream.Items, tell)));
            return end.Task;
        }).ToList();
        var troubles = Task.WhenAll(ends).GetAwaiter().GetResult();
        HistorySystem.Stop(system, database).GetAwaiter().GetResult();
        return troubles.FirstOrDefault(trouble => trouble.Length > 0) ?? "";
    }
}
