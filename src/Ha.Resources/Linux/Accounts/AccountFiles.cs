using System.Globalization;

namespace Ha.Resources.Linux.Accounts;

/// <summary>Parses the text of /etc/passwd and /etc/group. Source: passwd(5) and group(5).</summary>
internal static class AccountFiles
{
    public const string Users = "/etc/passwd";
    public const string Groups = "/etc/group";

    /// <summary>Returns the first user of that name, or null.</summary>
    public static UserEntry? User(string passwd, string name) =>
        Entries(passwd).FirstOrDefault(fields => fields[0] == name) is [_, _, var user, var group, ..] found
        && Id(user) is { } userId && Id(group) is { } groupId
            ? new UserEntry(name, userId, groupId, found.ElementAtOrDefault(5) ?? "")
            : null;

    /// <summary>Returns a line of /etc/passwd from which <see cref="User"/> reads the entry.</summary>
    public static string LineOf(string name, UserEntry user) =>
        FormattableString.Invariant($"{name}:x:{user.UserId}:{user.GroupId}::{user.Home}:");

    /// <summary>Returns the ID of the first group of that name, or null.</summary>
    public static uint? GroupId(string groups, string name) =>
        Entries(groups).FirstOrDefault(fields => fields[0] == name) is { } found ? Id(found[2]) : null;

    /// <summary>Returns the IDs of the groups that list a user.</summary>
    public static IEnumerable<uint> GroupsOf(string groups, string user) =>
        Entries(groups).Where(fields => fields[3].Split(',').Contains(user)).Select(fields => Id(fields[2]))
            .OfType<uint>();

    /// <summary>Returns the number in a text, or null if it is not one.</summary>
    public static uint? Id(string? text) =>
        uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : null;

    private static IEnumerable<string[]> Entries(string text) =>
        text.Split('\n').Select(line => line.Split(':')).Where(fields => fields.Length > 3);
}
