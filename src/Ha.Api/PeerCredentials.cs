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
        accounts.IsInGroup(UserId, [GroupId, .. Groups], group);

    /// <summary>Returns the user name for the audit log, or "uid N" if the user has no name.</summary>
    public string Principal(IAccounts accounts) => accounts.NameOf(UserId) ?? $"uid {UserId}";

    /// <summary>Returns the sentence to append to a denial if the <see cref="Principal"/> has no name; otherwise
    /// empty.</summary>
    public static string AdviceFor(string principal) => principal.StartsWith("uid ", StringComparison.Ordinal)
        ? " This host cannot look up the user's name. If the user is in a directory server, check sssd or its equivalent."
        : "";

    /// <summary>Returns the account and, for root, the user who logged in and then used sudo or su.</summary>
    /// <remarks>Any process can set a login UID that is still unset, so only that of a root process counts. A daemon
    /// that was started by hand passes its own login UID on to its agents, so that value does not count either.
    /// </remarks>
    public Author AuthorOf(IAccounts accounts, string proc = "/proc")
    {
        var login = UserId == 0 ? LoginUserId($"{proc}/{ProcessId}") : null;
        if (login is not { } id || id == LoginUserId($"{proc}/self"))
        {
            return new Author(Principal(accounts), null);
        }

        return new Author(Principal(accounts), accounts.NameOf((int)id) ?? $"uid {id}");
    }

    // Null for root, for a process without a login, and on a kernel without audit support.
    private static uint? LoginUserId(string process)
    {
        try
        {
            return uint.TryParse(File.ReadAllText($"{process}/loginuid"), out var id) && id is not (0 or uint.MaxValue)
                ? id : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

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
    /// <summary>True if the group has one of the given IDs, or lists the user as a member.</summary>
    bool IsInGroup(int userId, int[] groupIds, string group);

    /// <summary>Returns the user's name, or null if the user ID is unknown.</summary>
    string? NameOf(int userId);
}
