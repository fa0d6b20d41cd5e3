using Ha.Resources.Linux;

namespace Ha.Api;

/// <summary>Looks up the API's users and groups with a time limit, because administrators need the API most during
/// an outage, which may include the directory server. An entry that does not arrive in time counts as absent.</summary>
internal sealed class HostAccounts(Func<uint, UserEntry?> findUser, Func<string, GroupEntry?> findGroup) : IAccounts
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (Task<object?> Answer, long StartedAt)> _lookups = [];

    public HostAccounts()
        : this(NameService.User, NameService.Group)
    {
    }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public bool IsInGroup(int userId, int[] groupIds, string group) =>
        Find($"group {group}", () => findGroup(group)) is GroupEntry entry
        && (groupIds.Contains((int)entry.GroupId) || (NameOf(userId) is { } name && entry.Members.Contains(name)));

    /// <inheritdoc/>
    public string? NameOf(int userId) =>
        userId == 0 ? "root" : (Find($"user {userId}", () => findUser((uint)userId)) as UserEntry)?.Name;

    // Callers share a running lookup and its deadline, so one that hangs occupies only one thread.
    private object? Find(string key, Func<object?> find)
    {
        (Task<object?> Answer, long StartedAt) lookup;
        lock (_gate)
        {
            if (!_lookups.TryGetValue(key, out lookup) || lookup.Answer.IsCompleted)
            {
                var answer = Task.Factory.StartNew(
                    find, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
                _lookups[key] = lookup = (answer, TimeProvider.System.GetTimestamp());
            }
        }

        var left = Timeout - TimeProvider.System.GetElapsedTime(lookup.StartedAt);
        return lookup.Answer.Wait(left > TimeSpan.Zero ? left : TimeSpan.Zero) ? lookup.Answer.Result : null;
    }
}
