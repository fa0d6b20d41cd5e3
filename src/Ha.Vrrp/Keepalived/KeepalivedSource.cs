using Ha.Resources.Checks;
using Ha.Vrrp.Track;

namespace Ha.Vrrp.Keepalived;

/// <summary>The context needed to expand a keepalived.conf.</summary>
/// <param name="ConfigId">The ID that lines starting with @ are matched against: keepalived's -i option, or else the
/// short host name.</param>
/// <param name="Folder">The directory of the file.</param>
/// <param name="Include">Resolves an include pattern (wildcards allowed) relative to a directory. Returns each matching
/// file's directory and text; the text is null if the file is unreadable. Null if includes are not read.</param>
public sealed record KeepalivedSource(
    string ConfigId, string Folder, Func<string, string, IReadOnlyList<(string Folder, string? Text)>>? Include)
{
    /// <summary>True if the user keepalived_script exists; by default, on this host.</summary>
    public bool HasDefaultUser { get; init; } = ScriptAccount.HasDefaultUser;

    /// <summary>Returns a context for the given host that does not read includes, and assumes that the user
    /// keepalived_script exists.</summary>
    public static KeepalivedSource Of(string host) => new(host.Split('.')[0], "", null) { HasDefaultUser = true };
}
