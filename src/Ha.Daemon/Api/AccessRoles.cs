using Ha.Api;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Daemon.Api;

/// <summary>An access level. Each role includes the rights of the roles before it.</summary>
internal enum AccessRole
{
    /// <summary>No access.</summary>
    None,

    /// <summary>May read the cluster state, except secrets.</summary>
    Viewer,

    /// <summary>May also move, start, stop, drain and clean up, and confirm that a node is powered off.</summary>
    Operator,

    /// <summary>Full access. Equivalent to root, because an admin can configure what runs as root.</summary>
    Admin,
}

/// <summary>Role-based access control for API requests. Role assignments are stored as cluster options, so they apply
/// on every node. An older daemon that does not support roles still preserves these options.</summary>
internal static class AccessRoles
{
    /// <summary>The cluster options that assign roles, highest role first.</summary>
    public static IReadOnlyList<(string Option, AccessRole Role)> Options { get; } =
    [
        (OptionKeys.AccessAdmins.Name, AccessRole.Admin), (OptionKeys.AccessOperators.Name, AccessRole.Operator),
        (OptionKeys.AccessViewers.Name, AccessRole.Viewer),
    ];

    /// <summary>Returns the role of a socket client.</summary>
    /// <param name="configuration">Assigns the roles. If it assigns none, every member of haclient is an admin.</param>
    /// <param name="peer">The client's credentials, from the kernel. Root and the daemon's user are always
    /// admins.</param>
    /// <param name="ownUserId">The daemon's user ID.</param>
    /// <param name="accounts">This host's users and groups.</param>
    public static AccessRole Of(
        Configuration configuration, PeerCredentials peer, int ownUserId, IAccounts accounts)
    {
        var given = Options.Select(one => (one.Role, Names: AccessNames.Of(configuration.Property(one.Option))))
            .ToList();
        if (peer.UserId == 0 || peer.UserId == ownUserId || given.All(one => one.Names.Length == 0))
        {
            return AccessRole.Admin;
        }

        var user = accounts.NameOf(peer.UserId);
        return given.Where(one => one.Names.Any(name => name.StartsWith('@')
                ? peer.IsIn(name[1..], accounts)
                : name == user))
            .Select(one => one.Role).FirstOrDefault(AccessRole.None);
    }

    /// <summary>Returns the role required for a change. Changes that are not listed require an admin.</summary>
    public static AccessRole RequiredFor(CibChange change) => change switch
    {
        CibChange.RequestMove or CibChange.Cleanup or CibChange.ConfirmOff => AccessRole.Operator,
        CibChange.SetMeta { Name: "target-role" or RestartRequests.Attribute } => AccessRole.Operator,
        CibChange.SetMeta set when set.Name.StartsWith(BalancerReport.DrainedPrefix, StringComparison.Ordinal) =>
            AccessRole.Operator,
        CibChange.SetAttribute { Name: AttributeName.Standby, IsPermanent: true } => AccessRole.Operator,
        CibChange.SetProperty set when Acknowledgment.Of(set) is not null => AccessRole.Operator,
        _ => AccessRole.Admin,
    };

    /// <summary>Returns the denial message, or null if the role is sufficient.</summary>
    public static string? Refusal(string principal, AccessRole has, AccessRole needed) => has >= needed
        ? null
        : has == AccessRole.None
            ? $"{principal} has no access role in this cluster. An admin can add the user to the cluster option {Options[^1].Option}."
                + PeerCredentials.AdviceFor(principal)
            : $"{principal} has the access role of {NameWithArticle(has)}, but this request requires {NameWithArticle(needed)} role";

    /// <summary>Returns the role's name as users write it.</summary>
    public static string Name(AccessRole role) => role.ToString().ToLowerInvariant();

    private static string NameWithArticle(AccessRole role) => role switch
    {
        AccessRole.Viewer => "a viewer",
        AccessRole.Operator => "an operator",
        _ => "an admin",
    };
}
