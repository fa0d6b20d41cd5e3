using System.Globalization;

namespace Ha.Resources.Agents.BuiltIn;

/// <summary>A problem on this host that would prevent a server from starting or replicating.</summary>
/// <param name="Code">The diagnostic code, such as HA2140.</param>
/// <param name="Text">A description of the problem.</param>
/// <param name="Fix">How to fix it; empty if the description already covers that.</param>
public sealed record HostFinding(string Code, string Text, string Fix)
{
    /// <summary>Diagnostic code: a database's configuration file cannot be read, or belongs to other data.</summary>
    public const string BadConfigFile = "HA2144";

    /// <summary>True if something that works with Pacemaker would fail after a takeover.</summary>
    public bool PreventsTakeover { get; init; }

    /// <summary>Returns a finding if a database's own configuration has another port than its resource.</summary>
    /// <param name="configured">The port in the server's configuration; null or empty if it sets none.</param>
    /// <param name="port">The resource's port.</param>
    public static IEnumerable<HostFinding> OfPort(string? configured, int port) =>
        int.TryParse(configured, CultureInfo.InvariantCulture, out var own) && own > 0 && own != port
            ? [new HostFinding(
                "HA2149", $"the database server is configured for port {own}, but the cluster will start it on port {port}",
                $"if clients use port {own}, set the resource parameter 'port' to {own}")]
            : [];
}
