using Ha.Resources.Linux;
using Ha.Resources.Linux.Accounts;

namespace Ha.Api;

/// <summary>Looks up the API's users and groups with a time limit, because administrators need the API most during
/// an outage, which may include the directory server. An entry that does not arrive in time counts as absent.</summary>
internal sealed class HostAccounts(Func<uint, UserEntry?> findUser, Func<string, GroupEntry?> findGroup) : IAccounts
{
    private readonly SharedLookups _lookups = new();

    public HostAccounts()
        : this(NameService.User, NameService.Group)
    {
    }

    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public bool IsInGroup(int userId, int[] groupIds, string group) =>
        _lookups.Find($"group {group}", () => findGroup(group), Timeout) is { } entry
        && (groupIds.Contains((int)entry.GroupId) || (NameOf(userId) is { } name && entry.Members.Contains(name)));

    /// <inheritdoc/>
    public string? NameOf(int userId) =>
        userId == 0 ? "root" : _lookups.Find($"user {userId}", () => findUser((uint)userId), Timeout)?.Name;
}
