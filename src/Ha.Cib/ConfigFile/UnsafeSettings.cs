using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>The settings with which a resource can run twice or cannot recover, or a node counts as fenced while it
/// runs.</summary>
/// <remarks>The reader reports them as warnings, because a cluster that already has one must stay repairable. A new one
/// is an error until it is accepted by its code.</remarks>
public static class UnsafeSettings
{
    private static readonly string[] s_codes =
    [
        "HA2034", "HA2134", "HA2135", "HA2136", "HA2137", "HA2215", "HA2217", "HA2231", "HA2265", "HA2267", "HA2268",
        "HA2270",
    ];

    private static readonly ConfigurationCheck[] s_checks =
    [
        FencingChecks.Check, AddressChecks.CheckDuplicates, SharedUnitChecks.Check, ClonedResourceChecks.Check,
        OrderLoopChecks.Check, PrimaryChecks.Check, SharedMountChecks.Check,
    ];

    /// <summary>Returns the unsafe settings of a configuration.</summary>
    public static IEnumerable<Diagnostic> Of(Configuration configuration) => s_checks.SelectMany(check =>
    {
        var found = new DiagnosticList();
        check(configuration, found);
        return found.Items.Where(one => s_codes.Contains(one.Code));
    });

    /// <summary>Returns those that a new configuration has, and the present one does not.</summary>
    public static List<Diagnostic> Added(Configuration present, Configuration next) => Of(next).ToList() is [_, ..] all
        ? [.. all.ExceptBy(Of(present).Select(one => one.Message), one => one.Message)] : [];

    /// <summary>Returns the file with each added setting as an error, unless its code is accepted.</summary>
    public static ClusterFile AsErrors(ClusterFile file, Configuration present, IReadOnlyList<string> accepted)
    {
        var errors = (file.Configuration is { } next ? Added(present, next) : [])
            .FindAll(one => !accepted.Contains(one.Code, StringComparer.OrdinalIgnoreCase));
        return errors.Count == 0 ? file : new ClusterFile(
            null,
            [
                .. errors.Select(one => one with
                {
                    Severity = Severity.Error, Fix = $"{one.Fix}; to accept the risk instead, add --accept {one.Code}",
                }),
                .. file.Diagnostics.Except(errors),
            ]);
    }
}
