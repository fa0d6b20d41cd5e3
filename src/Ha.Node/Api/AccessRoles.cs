using Ha.Api;
using Ha.InformationBase.Model;

namespace Ha.Node.Api;

/// <summary>What somebody may do with the cluster; each may do what those before it may.</summary>
internal enum AccessRole
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Look, and see no secret.</summary>
    Viewer,

    /// <summary>Move, start, stop, drain, clean up, and vouch for a node that is off.</summary>
    Operator,

    /// <summary>Everything. Who may say what runs as root is as mighty as root.</summary>
    Admin,
}

/// <summary>Roles are cluster options, so they hold on every node, and a node that knows nothing of them keeps them.
/// They are asked here alone, once for each request.</summary>
internal static class AccessRoles
{
    /// <summary>The options, and the role that each gives.</summary>
    public static IReadOnlyList<(string Option, AccessRole Role)> Options { get; } =
    [
        ("access-admins", AccessRole.Admin), ("access-operators", AccessRole.Operator), ("access-viewers", AccessRole.Viewer),
    ];

    /// <summary>The role of whoever is at the other end.</summary>
    /// <param name="configuration">Whom it names. Where it names nobody, every member of haclient is an admin.</param>
    /// <param name="peer">As the kernel says. Root and the node's own user are admins always.</param>
    /// <param name="ownUserId">The node's own user.</param>
    /// <param name="accounts">Users and groups of this host.</param>
    public static AccessRole Of(
        Configuration configuration, PeerCredentials peer, int ownUserId, IAccounts accounts)
    {
        var given = Options.Select(one => (one.Role, Names: NamesOf(configuration.Property(one.Option)))).ToList();
        if (peer.UserId == 0 || peer.UserId == ownUserId || given.All(one => one.Names.Length == 0))
        {
            return AccessRole.Admin;
        }

        var user = accounts.NameOf(peer.UserId);
        return given.Where(one => one.Names.Any(name => name.StartsWith('@')
                ? accounts.IsInGroup(peer.UserId, peer.GroupId, name[1..])
                : name == user))
            .Select(one => one.Role).FirstOrDefault(AccessRole.None);
    }

    /// <summary>The role that a change needs. Whatever is not named here is an admin's.</summary>
    public static AccessRole Needed(CibChange change) => change switch
    {
        CibChange.RequestMove or CibChange.Cleanup or CibChange.ConfirmOff => AccessRole.Operator,
        CibChange.SetMeta { Name: "target-role" } => AccessRole.Operator,
        CibChange.SetAttribute { Name: "standby", IsPermanent: true } => AccessRole.Operator,
        _ => AccessRole.Admin,
    };

    /// <summary>Why somebody may not; null where he may.</summary>
    public static string? Refusal(string principal, AccessRole has, AccessRole needed) => has >= needed
        ? null
        : has == AccessRole.None
            ? $"{principal} has no role in this cluster; an admin can name him: {Options[^1].Option}"
            : $"{principal} is {Word(has)}, and this needs {Word(needed)}";

    /// <summary>The word for a role, as people write it.</summary>
    public static string Name(AccessRole role) => role.ToString().ToLowerInvariant();

    private static string Word(AccessRole role) => role switch
    {
        AccessRole.Viewer => "a viewer",
        AccessRole.Operator => "an operator",
        _ => "an admin",
    };

    private static string[] NamesOf(string? text) => (text ?? "").Split([',', ' ', '\t'], StringSplitOptions.RemoveEmptyEntries);
}
