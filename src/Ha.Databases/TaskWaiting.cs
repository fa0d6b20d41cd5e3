namespace Ha.Databases;

/// <summary>Waits for a task for a limited time, without taking its result.</summary>
public static class TaskWaiting
{
    /// <summary>Returns true if the task has ended within the limit, successfully or not.</summary>
    public static async Task<bool> EndsWithin(this Task task, TimeSpan limit, TimeProvider time)
    {
        await task.WaitAsync(limit, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return task.IsCompleted;
    }
}
