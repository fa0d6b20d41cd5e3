using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using Xunit.Sdk;

namespace Ha.Lab.Tests;

/// <summary>The build of the last release. HA_RELEASED_PROGRAM may name a directory with its program and
/// ha.deb. Otherwise the release is built once from the git history into artifacts/released.</summary>
internal static class ReleasedBuild
{
    public const string Commit = "eee7e06";

    private const string Variable = "HA_RELEASED_PROGRAM";

    private static string Cache => Path.Combine(Repository.Root, "artifacts/released", Commit);

    private static string? Given => Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path ? path : null;

    /// <summary>Why the build is not available, or null if it is.</summary>
    public static string? WhyMissing() => Given is not null || File.Exists($"{Cache}/ha") || IsInHistory() ? null
        : $"needs commit {Commit} in the git history (git fetch --unshallow), or its build in {Variable}";

    /// <summary>Returns the directory of the build, and builds it first if necessary.</summary>
    public static string Prepare()
    {
        if (Given is { } given)
        {
            Assert.True(File.Exists($"{given}/ha"), $"{Variable} is {given}, but {given}/ha does not exist");
            return Path.GetFullPath(given);
        }

        var (code, output) = Run($"{Repository.Root}/tests/Ha.Lab.Tests/mixed/build-release", Commit, Cache);
        Assert.True(code == 0, $"the build of {Commit} failed:\n{output}");
        return Cache;
    }

    private static bool IsInHistory()
    {
        try
        {
            return Run("git", "-C", Repository.Root, "cat-file", "-e", $"{Commit}^{{commit}}").Code == 0;
        }
        catch (Win32Exception)
        {
            // git is not installed.
            return false;
        }
    }

    private static (int Code, string Output) Run(string program, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output + errors.Result);
    }
}

/// <summary>The two builds of a mixed cluster.</summary>
public enum Build
{
    Released,
    Current,
}

/// <summary>One row with the released commit, which is skipped if its build is not available.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FromReleaseAttribute : DataAttribute
{
    public FromReleaseAttribute() => Skip = ReleasedBuild.WhyMissing();

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[ReleasedBuild.Commit]];
}

/// <summary>One row for each <see cref="Build"/>. The rows are skipped if the released build is not available.
/// </summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class EachBuildAttribute : DataAttribute
{
    public EachBuildAttribute() => Skip = ReleasedBuild.WhyMissing();

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Build.Released], [Build.Current]];
}

/// <summary>One row of a theory, which is skipped if the released build is not available.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class WithReleasedBuildAttribute : DataAttribute
{
    public WithReleasedBuildAttribute(int hosts, Engine engine) =>
        (Hosts, Engine, Skip) = (hosts, engine, ReleasedBuild.WhyMissing());

    public int Hosts { get; }

    public Engine Engine { get; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Hosts, Engine]];
}
