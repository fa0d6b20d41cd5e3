using Ha.Api;
using Ha.Hocon;
using Ha.Resources.Agents;
using Ha.Resources.Linux;

namespace Ha.Cli.Commands.Takeover;

/// <summary>Carries the variables that Pacemaker passes to its agents over to ours.</summary>
internal static class PacemakerEnvironment
{
    private static readonly string[] s_files = ["/etc/default/pacemaker", "/etc/sysconfig/pacemaker"];

    // These tune Pacemaker's own daemons.
    private static readonly string[] s_ownPrefixes = ["PCMK_", "VALGRIND_", "G_SLICE", "G_DEBUG", "MALLOC_"];

    public static IEnumerable<TakeoverFinding> Findings(IHostReader host)
    {
        var ignored = Assignments(host).Select(one => one.Name).Where(name => IsOwn(name) && name != "VALGRIND_OPTS");
        if (string.Join(", ", ignored.Distinct()) is { Length: > 0 } names)
        {
            yield return TakeoverFinding.Difference($"These variables in Pacemaker's environment file will have no effect: {names}");
        }
    }

    public static IEnumerable<(string Name, string Value)> ForAgents(IHostReader host) =>
        Assignments(host).Where(one => !IsOwn(one.Name));

    /// <summary>Returns the lines that the agents' file lacks. Its own values stay.</summary>
    public static string MissingLines(IHostReader host, string text)
    {
        var present = AgentEnvironment.Parse("", text, new DiagnosticList()).Select(one => one.Name).ToHashSet();
        return string.Concat(ForAgents(host).Where(one => !present.Contains(one.Name))
            .Select(one => AgentEnvironment.LineOf(one.Name, one.Value)));
    }

    /// <summary>Adds the missing lines to the file.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public static string CopyTo(string path)
    {
        var text = File.Exists(path) ? BomText.Of(File.ReadAllBytes(path)) : "";
        return MissingLines(new HostReader(), text) is { Length: > 0 } lines
            ? PrivateFile.WriteKeepingOld(path, $"{text.TrimEnd()}\n{lines}".TrimStart(), out _) : "";
    }

    private static bool IsOwn(string name) =>
        s_ownPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static IEnumerable<(string Name, string Value)> Assignments(IHostReader host) =>
        s_files.SelectMany(path => AgentEnvironment.Parse(path, host.Read(path), new DiagnosticList()));
}
