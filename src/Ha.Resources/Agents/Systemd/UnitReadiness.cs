using Ha.InformationBase.Model;
using Ha.InformationBase.Readiness;
using Ha.Resources.Linux.Dbus;
using Ha.Resources.Readiness;

namespace Ha.Resources.Agents.Systemd;

/// <summary>A unit's state, and the properties of its type, such as those of a service.</summary>
internal sealed record UnitFacts(UnitState State, Dictionary<string, DbusValue> Properties);

/// <summary>Decides whether systemd could start a unit. Source: org.freedesktop.systemd1(5), systemd.exec(5).</summary>
internal static class UnitReadiness
{
    private const UnixFileMode Executable =
        UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;

    // Their first argument that is not an option is the actual program.
    private static readonly string[] s_interpreters =
        ["python", "sh", "bash", "perl", "ruby", "node", "php", "java", "dotnet"];

    /// <param name="facts">The unit; null if systemd did not answer.</param>
    /// <param name="isLocal">Returns false for a path that may exist only on the active node.</param>
    /// <param name="digests">Reads the files.</param>
    public static Observation Of(UnitFacts? facts, Func<string, bool> isLocal, FileDigests digests)
    {
        if (facts is not { State: var unit })
        {
            return new(ResourceReadiness.Unknown("systemd does not respond"));
        }

        var isRunning = unit.Active is "active" or "activating" or "reloading";
        if (UnitMachine.CheckInstalled(unit) is { ExitCode: OcfExit.NotInstalled } missing)
        {
            return new(ResourceReadiness.NotReady(missing.Reason)) { IsRunning = isRunning };
        }

        var files = NeededFiles(facts).DistinctBy(file => file.Path).Where(file => isLocal(file.Path)).ToList();
        var definition = unit.DropIns.Where(path => !UnitDropIn.IsOwn(path)).Prepend(unit.FragmentPath)
            .Where(path => path.Length > 0);
        var programs = files.Where(file => file.Kind != FileKind.Environment)
            .Select(file => $"{digests.Of(file.Path)} {SafeText.Of(file.Path)}\n");
        var readiness = files.Select(file => ProblemOf(file, facts)).OfType<ResourceReadiness>()
            .FirstOrDefault(ResourceReadiness.Ready);
        return new(readiness with { Digests = $"{digests.Of(definition)} {unit.Name}\n{string.Concat(programs)}" })
        {
            IsRunning = isRunning,
            Installation = unit.Load,
        };
    }

    private static ResourceReadiness? ProblemOf((string Path, FileKind Kind) file, UnitFacts facts)
    {
        var needs = $"{facts.State.Name} needs {file.Path}";
        if (File.Exists(file.Path)
            && File.ResolveLinkTarget(file.Path, returnFinalTarget: true) is null or { Exists: true })
        {
            return file.Kind == FileKind.Program && (File.GetUnixFileMode(file.Path) & Executable) == 0
                ? ResourceReadiness.NotReady($"{needs}, which is not executable") : null;
        }

        // An earlier command of the unit, or another unit, may create such a file.
        return file.Path.StartsWith("/run/", StringComparison.Ordinal) || Directory.Exists(file.Path)
            ? null : ResourceReadiness.NotReady($"{needs}, which does not exist");
    }

    private static IEnumerable<(string Path, FileKind Kind)> NeededFiles(UnitFacts facts)
    {
        IEnumerable<DbusValue.Structure> Items(string name) =>
            (facts.Properties.GetValueOrDefault(name) as DbusValue.Array)?.Items.OfType<DbusValue.Structure>() ?? [];
        foreach (var item in Items("EnvironmentFiles"))
        {
            if (item.Fields is [DbusValue.Text { Value: var path }, DbusValue.Number { Bits: 0 }] && IsLiteral(path))
            {
                yield return (path, FileKind.Environment);
            }
        }

        // These settings give the service a file system of its own.
        if (Items("BindPaths").Concat(Items("BindReadOnlyPaths")).Any() || Array.Exists<string>(
            ["RootDirectory", "RootImage"], name =>
                facts.Properties.GetValueOrDefault(name) is DbusValue.Text { Value: [_, ..] }))
        {
            yield break;
        }

        foreach (var item in Items("ExecStartPre").Concat(Items("ExecStart")))
        {
            if (item.Fields is not [DbusValue.Text { Value: var name }, DbusValue.Array words,
                DbusValue.Number { Bits: 0 }, ..])
            {
                continue;
            }

            if (name.StartsWith('/'))
            {
                yield return (name, FileKind.Program);
            }

            if (ScriptOf(name, words.Items.OfType<DbusValue.Text>().Skip(1).Select(word => word.Value)) is { } script)
            {
                yield return (script, FileKind.Script);
            }
        }
    }

    private static string? ScriptOf(string program, IEnumerable<string> arguments) =>
        s_interpreters.Contains(Path.GetFileName(program).TrimEnd([.. ".0123456789"]))
        && arguments.FirstOrDefault(word => !word.StartsWith('-')) is { } script && IsLiteral(script) ? script : null;

    private static bool IsLiteral(string path) => path.StartsWith('/') && !path.AsSpan().ContainsAny("$*?[:;|&<> ");

    private enum FileKind
    {
        Program,
        Script,
        Environment,
    }
}
