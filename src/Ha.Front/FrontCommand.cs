using System.Globalization;
using System.Text;

namespace Ha.Front;

/// <summary>The small native executable that users and agents invoke. It starts in a few milliseconds and forwards its
/// arguments to the local daemon. If the daemon does not handle the command, it execs the full <c>ha</c> program.
/// Invoked as <c>ha</c>, it forwards only read-only commands. Invoked under the name of a Pacemaker tool, it forwards
/// all commands.</summary>
internal static class FrontCommand
{
    private const string DefaultSocket = "/run/ha/api.sock";
    private const int TimedOut = 124;
    private static readonly TimeSpan s_toolTimeout = TimeSpan.FromSeconds(25);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the command and returns its exit status.</summary>
    public static int Run(string[] args)
    {
        var name = FullProgram.CalledAs();
        if (name is not ("ha" or "ha-front"))
        {
            // CIB_file names a file of the caller, which the daemon must not access on the caller's behalf.
            if (IsSet("CIB_file") || IsSet("CIB_shadow"))
            {
                return FullProgram.Exec(name, args);
            }

            var resource = Environment.GetEnvironmentVariable("OCF_RESOURCE_INSTANCE")
                ?? (IsSet("DRBD_RESOURCE") ? "#drbd" : IsSet("HA_TOOLS_PACKAGE") ? "#package" : "");
            return Forward(name, "/v1/tool", [name, resource, .. args], args, s_toolTimeout);
        }

        // With HA_SOCKET set (a custom socket or a per-user daemon), run the full program, which verifies who is
        // listening on the socket. The daemon does not know the time zone that TZ selects.
        return args is ["status" or "why" or "events", ..] or [['[', ..], _] && !(args[0] == "events" && IsSet("TZ"))
            && Environment.GetEnvironmentVariable("HA_SOCKET") is null or ""
            ? Forward("ha", "/v1/command", [CanUseColor() ? "color" : "", .. args], args, s_timeout)
            : FullProgram.Exec("ha", args);
    }

    private static bool IsSet(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 };

    private static int Forward(string name, string path, string[] body, string[] args, TimeSpan timeout)
    {
        var socket = Environment.GetEnvironmentVariable("HA_SOCKET") is { Length: > 0 } given ? given : DefaultSocket;
        var answer = NodeCall.Post(socket, path, string.Join('\0', body), timeout, out var isLate);
        if (isLate)
        {
            Write(Console.OpenStandardError(), Encoding.UTF8.GetBytes($"{name}: The ha daemon did not respond in time. "
                + (name == "ha" ? "Run 'systemctl status ha' to check the daemon.\n" : "If this command requested a change, it may still take effect. Run 'ha status' to check.\n")));
            return TimedOut;
        }

        // The reply is a line "EXIT_CODE STDOUT_LENGTH", followed by the stdout bytes and then the stderr bytes.
        var end = answer.IndexOf((byte)'\n');
        if (end < 0 || Encoding.ASCII.GetString(answer[..end]).Split(' ') is not [var first, var second]
            || !int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var code)
            || !int.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var length)
            || length > answer.Length - end - 1)
        {
            return FullProgram.Exec(name, args);
        }

        Write(Console.OpenStandardOutput(), answer.Slice(end + 1, length));
        Write(Console.OpenStandardError(), answer[(end + 1 + length)..]);
        return code;
    }

    private static void Write(Stream to, ReadOnlySpan<byte> bytes)
    {
        try
        {
            to.Write(bytes);
        }
        catch (IOException)
        {
            // The reader closed the pipe, as head(1) does.
        }
    }

    private static bool CanUseColor() => !Console.IsOutputRedirected
        && string.IsNullOrEmpty(Environment.GetEnvironmentVariable("NO_COLOR"))
        && Environment.GetEnvironmentVariable("TERM") is not (null or "" or "dumb");
}
