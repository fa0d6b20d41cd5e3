using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Xml;

/// <summary>Maps Pacemaker's ACLs to the access roles of this cluster manager. A user or group that may write the whole
/// CIB becomes an admin, and one that may read the whole CIB becomes a viewer. Finer-grained ACLs produce a warning
/// instead of a role. See Pacemaker Explained, "Access Control Lists".</summary>
internal static class AccessXml
{
    private static readonly string[] s_wholePaths = ["/", "//*", "/cib", "//cib", "/cib/*", "//cib/*"];

    /// <summary>Returns the equivalent access-admins and access-viewers options; empty if enable-acl was not
    /// true.</summary>
    public static IEnumerable<NameValue> Read(CibScope scope, CibElement acls, string? enabled)
    {
        if (BooleanText.Parse(enabled ?? "no") != true)
        {
            scope.Warning("HA4004", acls, "the ACLs are ignored because enable-acl is not true");
            return [];
        }

        var roles = new Dictionary<string, Kind>(StringComparer.Ordinal);
        foreach (var role in acls.Children.Where(child => child.Name == "acl_role"))
        {
            roles[role.Id] = KindOf(scope, role);
        }

        var (admins, viewers) = (new List<string>(), new List<string>());
        foreach (var who in acls.Children.Where(child => child.Name != "acl_role"))
        {
            var kinds = who.Children.Where(child => child.Name == "role").Select(role => roles.GetValueOrDefault(role.Id)).ToList();
            var name = (who.Name == "acl_group" ? "@" : "") + (who["name"] ?? who.Id);
            if (who.Name is not ("acl_target" or "acl_group") || kinds.Count == 0 || kinds.Contains(Kind.None))
            {
                scope.Warning("HA4004", who,
                    "the permissions of this user or group do not match any HaCluster role (admin, operator or viewer), so it gets no access",
                    "grant access with the cluster option access-admins, access-operators or access-viewers");
            }
            else
            {
                var isOneWord = name.IndexOfAny([' ', ',']) < 0;
                (kinds.Contains(Kind.Admin) ? admins : viewers).Add(isOneWord ? name : $"'{name}'");
            }
        }

        // Fall back to root as the admin: if no access option names a user, every member of haclient has full access.
        return
        [
            new NameValue(OptionKeys.AccessAdmins.Name, admins.Count == 0 ? "root" : string.Join(", ", admins), acls.Origin),
            .. viewers.Count == 0 ? (NameValue[])[] : [new NameValue(OptionKeys.AccessViewers.Name, string.Join(", ", viewers), acls.Origin)],
        ];
    }

    private static Kind KindOf(CibScope scope, CibElement role)
    {
        var rules = role.Children.Where(child => child.Name == "acl_permission").ToList();
        var whole = rules.Where(IsWhole).Select(rule => rule["kind"]).ToList();
        var kind = rules.Count != role.Children.Count || rules.Exists(rule => rule["kind"] == "deny") ? Kind.None
            : whole.Contains("write") ? Kind.Admin
            : whole.Contains("read") ? Kind.Viewer
            : Kind.None;
        if (kind == Kind.Viewer && rules.Exists(rule => rule["kind"] == "write"))
        {
            scope.Warning("HA4004", role, "this ACL role is imported as read-only, because write access to parts of the CIB is not supported",
                "if users of this role must still move, start and stop resources, add their names to the cluster option access-operators");
        }

        return kind;
    }

    private static bool IsWhole(CibElement rule) =>
        rule["reference"] is null && rule["attribute"] is null
        && (rule["xpath"] is { } path ? s_wholePaths.Contains(path, StringComparer.Ordinal) : rule["object-type"] == "cib");

    private enum Kind
    {
        None,
        Viewer,
        Admin,
    }
}
