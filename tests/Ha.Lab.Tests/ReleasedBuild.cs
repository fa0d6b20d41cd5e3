using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using Xunit.Sdk;

namespace Ha.Lab.Tests;

/// <summary>The builds of earlier releases. Each is built once from the git history, into a directory with the name of
/// its commit under artifacts/released, or under HA_RELEASED_BUILDS. It holds the program and ha.deb.</summary>
/// <remarks>tests/runner/prepare.py reads the commit from this file.</remarks>
internal static class ReleasedBuild
{
    /// <summary>The last release.</summary>
    public const string Commit = "156496b";

    private const string Variable = "HA_RELEASED_BUILDS";

    /// <summary>Why the build is not available, or null if it is.</summary>
    public static string? WhyMissing(string commit = Commit) =>
        File.Exists($"{DirectoryOf(commit)}/ha.deb") || IsInHistory(commit) ? null
            : $"needs commit {commit} in the git history (git fetch --unshallow), or its build under {Variable}";

    /// <summary>Returns the directory of the build, and builds it first if necessary.</summary>
    public static string Prepare(string commit = Commit)
    {
        var (code, output) = Run($"{Repository.Root}/tests/Ha.Lab.Tests/mixed/build-release", commit, DirectoryOf(commit));
        Assert.True(code == 0, $"the build of {commit} failed:\n{output}");
        return DirectoryOf(commit);
    }

    private static string DirectoryOf(string commit) => Path.GetFullPath(
        Path.Combine(Environment.GetEnvironmentVariable(Variable) is { Length: > 0 } path ? path : "artifacts/released", commit),
        Repository.Root);

    private static bool IsInHistory(string commit)
    {
        try
        {
            return Run("git", "-C", Repository.Root, "cat-file", "-e", $"{commit}^{{commit}}").Code == 0;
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

/// <summary>One row with a released commit, which is skipped if its build is not available.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FromReleaseAttribute : DataAttribute
{
    public FromReleaseAttribute(string commit) => (Commit, Skip) = (commit, ReleasedBuild.WhyMissing(commit));

    public string Commit { get; }

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) => [[Commit]];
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
