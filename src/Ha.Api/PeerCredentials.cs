using System.Net.Sockets;
using System.Runtime.InteropServices;
using Ha.InformationBase.Model;
using Ha.Resources.Linux;

namespace Ha.Api;

/// <summary>The process, user and group IDs of the process at the other end of a Unix socket, as reported by the
/// kernel.</summary>
internal sealed record PeerCredentials(int ProcessId, int UserId, int GroupId)
{
    private const int SocketLevel = 1;
    private const int PeerCredentialOption = 17;
    private const int PeerGroupsOption = 59;
    private const int MaxGroups = 1024;

    /// <summary>Members of this group may use the API, as in Pacemaker.</summary>
    public const string ClientGroup = "haclient";

    /// <summary>The effective user id of this process.</summary>
    public static int OwnUserId => (int)Libc.geteuid();

    /// <summary>Reads SO_PEERCRED from a socket. Returns null if it is unavailable.</summary>
    public static PeerCredentials? Of(Socket socket)
    {
        Span<byte> answer = stackalloc byte[12];
        try
        {
            return socket.GetRawSocketOption(SocketLevel, PeerCredentialOption, answer) == 12
                ? new PeerCredentials(
                    BitConverter.ToInt32(answer), BitConverter.ToInt32(answer[4..]), BitConverter.ToInt32(answer[8..]))
                { Groups = GroupsOf(socket) }
                : null;
        }
        catch (SocketException)
        {
            return null;
        }
    }

    /// <summary>True if this user may use the API: root, the daemon's own user or a member of haclient. Group
    /// membership is looked up on every call.</summary>
    public bool MayUseApi(int ownUserId, IAccounts accounts) =>
        UserId == 0 || UserId == ownUserId || IsIn(ClientGroup, accounts);

    /// <summary>The supplementary groups of the process, which may come from LDAP or a systemd unit.</summary>
    public ValueList<int> Groups { get; init; }

    /// <summary>True if the process has the group, or the group lists the user.</summary>
    public bool IsIn(string group, IAccounts accounts) =>
        Groups.Prepend(GroupId).Any(id => accounts.IsInGroup(UserId, id, group));

    /// <summary>Returns the user name for the audit log, or "uid N" if the user has no name.</summary>
    public string Principal(IAccounts accounts) => accounts.NameOf(UserId) ?? $"uid {UserId}";

    private static ValueList<int> GroupsOf(Socket socket)
    {
        var ids = new int[MaxGroups];
        try
        {
            var bytes = socket.GetRawSocketOption(SocketLevel, PeerGroupsOption, MemoryMarshal.AsBytes(ids.AsSpan()));
            return ids.Take(bytes / sizeof(int)).ToValueList();
        }
        catch (SocketException)
        {
            return [];
        }
    }
}

/// <summary>Looks up this host's users and groups.</summary>
internal interface IAccounts
{
    /// <summary>True if the group is the user's primary group or lists the user as a member.</summary>
    bool IsInGroup(int userId, int groupId, string group);

    /// <summary>Returns the user's name, or null if the user ID is unknown.</summary>
    string? NameOf(int userId);
}

/// <summary>Reads users and groups from /etc/passwd and /etc/group.</summary>
internal sealed class FileAccounts(string passwd = "/etc/passwd", string groups = "/etc/group") : IAccounts
{
    /// <inheritdoc/>
    public bool IsInGroup(int userId, int groupId, string group)
    {
        var name = NameOf(userId);
        return Lines(groups).Any(fields => fields.Length >= 4 && fields[0] == group
            && (fields[2] == groupId.ToString(System.Globalization.CultureInfo.InvariantCulture)
                || (name is not null && fields[3].Split(',').Contains(name, StringComparer.Ordinal))));
    }

    /// <inheritdoc/>
    public string? NameOf(int userId)
    {
        var id = userId.ToString(System.Globalization.CultureInfo.InvariantCulture);
        return Lines(passwd).Where(fields => fields.Length >= 3 && fields[2] == id).Select(fields => fields[0])
            .FirstOrDefault();
    }

    /// <summary>Returns a group's ID, or null if the group does not exist.</summary>
    public int? GroupId(string group) =>
        Lines(groups).Where(fields => fields.Length >= 3 && fields[0] == group)
            .Select(fields => int.TryParse(fields[2], out var id) ? id : (int?)null)
            .FirstOrDefault();

    private static IEnumerable<string[]> Lines(string path) =>
        File.Exists(path) ? File.ReadLines(path).Select(line => line.Split(':')) : [];
}
