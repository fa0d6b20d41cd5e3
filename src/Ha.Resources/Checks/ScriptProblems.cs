using System.Text.RegularExpressions;

namespace Ha.Resources.Checks;

/// <summary>Finds out why this host would refuse or fail to run a script, without running it.</summary>
internal static partial class ScriptProblems
{
    private const int MaxScriptBytes = 256 * 1024;

    public static string? WhyCannotRun(string user, IReadOnlyList<string> command) =>
        ScriptAccount.Prepare(user, [.. command], out _) is [_, ..] refusal ? refusal : WhyNotExecutable(command);

    public static string? Of(string user, IReadOnlyList<string> command) =>
        WhyCannotRun(user, command) ?? UseOfKeepalived(command);

    // Scripts that were written for keepalived often stop it to force a failover. That has no effect any more.
    private static string? UseOfKeepalived(IReadOnlyList<string> command)
    {
        foreach (var path in command.Where(word => word.StartsWith('/')))
        {
            try
            {
                var number = new FileInfo(path) is { Exists: true, Length: > 0 and < MaxScriptBytes, LinkTarget: null }
                    ? Array.FindIndex(File.ReadAllLines(path), line => KeepalivedCommand().IsMatch(line)) : -1;
                if (number >= 0)
                {
                    return $"{path}:{number + 1} starts, stops or checks keepalived, but ha has replaced keepalived, so that line no longer works as intended. "
                        + "To trigger a failover, use a check instead. When the script of a check that the router tracks exits with status 1, the router gives up the virtual IPs, unless the check has a 'weight'";
                }
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or RegexMatchTimeoutException)
            {
                // The script's own user may be able to read it.
            }
        }

        return null;
    }

    [GeneratedRegex(
        @"^[^#]*(\b(systemctl|service|killall|pkill|pidof|pgrep)\b[^#;|&]*\s|/init\.d/)keepalived(\.service)?($|[\s;)`])",
        RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex KeepalivedCommand();

    private static string? WhyNotExecutable(IReadOnlyList<string> command)
    {
        const UnixFileMode Executable =
            UnixFileMode.UserExecute | UnixFileMode.GroupExecute | UnixFileMode.OtherExecute;
        var program = ScriptSecurity.WithoutEnv(command)[0];
        if (!program.StartsWith('/') || !File.Exists(program))
        {
            return $"{program} cannot run, because it does not exist on this host";
        }

        try
        {
            if ((File.GetUnixFileMode(program) & Executable) == 0)
            {
                return $"{program} cannot run, because it is not executable; run chmod +x on it";
            }

            // env passes a file of an unknown format to the shell, but a direct call fails.
            using var file = new FileInfo(program) is { Length: 0, LinkTarget: null } ? Stream.Null : File.OpenRead(
                program);
            var start = new byte[4];
            _ = file.Read(start);
            return program != command[0] || start is [(byte)'#', (byte)'!', ..]
                or [0x7f, (byte)'E', (byte)'L', (byte)'F'] ? null
                : $"{program} cannot run, because it has no interpreter line; add #!/bin/sh as its first line";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The script's own user may be able to read it.
            return null;
        }
    }
}
