using Akka.Actor;

namespace Ha.History;

/// <summary>Flushes a node's spooled history into its database. Runs in a short-lived separate process, because the
/// persistence libraries would otherwise stay in the daemon's memory permanently.</summary>
public static class HistoryWriter
{
    /// <summary>Performs one flush. It is idempotent: a repeat after an interruption adds only the missing
    /// items.</summary>
    public static HistoryWriteResult Run(HistoryWriteJob job)
    {
        try
        {
            // Take an exclusive lock, because a writer from before a daemon restart may still be running.
            using var one = new FileStream(job.Path + ".lock", new FileStreamOptions
            {
                Mode = FileMode.OpenOrCreate,
                Access = FileAccess.ReadWrite,
                Share = FileShare.None,
                UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
            });
            var database = HistoryDatabase.Of(job.Path, job.Server, job.Password);
            var note = database.Prepare();
            var writeError = Write(job, database);
            foreach (var (stream, limit) in writeError.Length == 0 ? job.Limits : new Dictionary<string, long>())
            {
                if (HistorySpool.Read(job.Spool, HistorySpool.BackfillStreamOf(stream))
                    .ToList() is { Count: > 0 } backfilled)
                {
                    BackfilledItems.Write(database, stream, backfilled, limit);
                }
            }

            return new HistoryWriteResult(writeError, note);
        }
        catch (Exception e) when (HistoryErrors.IsRetryable(e))
        {
            return new HistoryWriteResult(e.Message, "");
        }
    }

    private static string Write(HistoryWriteJob job, HistoryDatabase database)
    {
        var work = job.Limits.Select(stream =>
        {
            var last = HistoryReader.LastNumber(database, [], stream.Key);
            return (
                Id: database.IdOf(stream.Key), stream.Value,
                Items: HistorySpool.Read(job.Spool, stream.Key).Where(item => item.Number > last).ToList());
        }).Where(stream => stream.Items.Count > 0).ToList();
        if (work.Count == 0)
        {
            return "";
        }

        using var system = HistorySystem.Start(database);
        var ends = work.Select(stream =>
        {
            var end = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            Action<string> onDone = trouble => end.TrySetResult(trouble);
            system.ActorOf(Props.Create(() => new StreamActor(stream.Id, stream.Value, stream.Items, onDone)));
            return end.Task;
        }).ToList();
        var errors = Task.WhenAll(ends).GetAwaiter().GetResult();
        HistorySystem.Stop(system, database).GetAwaiter().GetResult();
        return errors.FirstOrDefault(trouble => trouble.Length > 0) ?? "";
    }
}
