using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;
using Ha.Actors.Membership;
using Ha.Actors.Messaging;
using Ha.Api;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Clusters;

/// <summary>The setting <c>lost-after</c> on the command line: its value for a new cluster, <c>ha cluster set</c>, and
/// the advice of <c>ha check</c>.</summary>
internal static partial class LostAfterSetting
{
    /// <summary>Creates the option of <c>ha cluster make</c>.</summary>
    public static Option<string> Option() => new("--lost-after")
    {
        Description = $"Count a node as failed after this much silence (default: {HoconUnits.Show(LostAfterOption.Default)}, or the timeouts that this host's corosync.conf sets)",
    };

    /// <summary>Returns the value for a new cluster with a sentence that explains it, or null with an error.</summary>
    /// <param name="given">The value of --lost-after, or null.</param>
    /// <param name="corosync">The text of this host's corosync.conf; empty if there is none.</param>
    /// <param name="nodes">The number of nodes.</param>
    public static (TimeSpan? Value, string Text) ForNewCluster(string? given, string corosync, int nodes)
    {
        if (given is not null)
        {
            return Parse(given) is ({ } value, _) ? (value, Describe(value)) : Parse(given);
        }

        var (token, consensus) = (Totem(corosync, "token"), Totem(corosync, "consensus"));
        if (token is null && consensus is null)
        {
            return (LostAfterOption.Default, Describe(LostAfterOption.Default));
        }

        var detection = EngineTiming.CorosyncDetection(token, Totem(corosync, "token_coefficient"), consensus, nodes);
        var carried = TimeSpan.FromMilliseconds(Math.Clamp(
            Math.Round(detection.TotalMilliseconds), LostAfterOption.Shortest.TotalMilliseconds,
            LostAfterOption.Longest.TotalMilliseconds));
        return (carried, $"corosync.conf's token and consensus timeouts add up to {Seconds(detection)}. {Describe(carried)}");
    }

    /// <summary>Creates <c>ha cluster set</c>.</summary>
    public static Command Set()
    {
        var name = new Argument<string>("setting") { Description = "The setting to change" };
        name.AcceptKeywords(LostAfterOption.Name, PortSetting.Name);
        var value = new Argument<string>("value") { Description = "For lost-after, how long a node may be silent before it counts as failed, such as 8s. For port, the TCP port for cluster communication" };
        return MemberSession.Run(
            new Command("set", "Change lost-after or the port on all nodes while the cluster runs") { name, value },
            (session, parsed) => parsed.GetRequiredValue(name) == PortSetting.Name
                ? PortSetting.Set(session, parsed.GetRequiredValue(value))
                : Set(session, parsed.GetRequiredValue(value)));
    }

    /// <summary>Returns advice if this host's cluster uses a short value that cluster.conf does not ask for.</summary>
    public static IEnumerable<string> Advice(Configuration configuration, NodeSettings settings)
    {
        if (LostAfterOption.InFile(configuration) is null && settings.IsEmbedded
            && EngineFiles.Of(settings).ReadNodes(out _) is { Nodes.Count: > 1 } list
            && list.LostAfter < LostAfterOption.ShortestAdvised)
        {
            yield return $"lost-after is {Seconds(list.LostAfter)}, so a virtual machine or a switch that pauses for that long gets a healthy host fenced. "
                + $"Run 'ha cluster set lost-after {HoconUnits.Show(LostAfterOption.Default)}'. A host that its fence device reports as off still fails over after about a second.";
        }
    }

    private static async Task<int> Set(MemberSession session, string text)
    {
        var (parsed, error) = Parse(text);
        if (parsed is not { } value)
        {
            return session.Call.Fail(ExitCode.Usage, error);
        }

        var code = await session.Commit(() => LostAfterOption.InFile(session.Cib.Configuration) is { Origin: var at }
            ? new MemberDecision(null, $"Nothing was changed, because the configuration file sets lost-after at {at}. Change it there, and run 'ha apply'.")
            : new MemberDecision(new CibChange.SetProperty(LostAfterOption.Name, HoconUnits.Show(value), session.Reason), ""));
        if (code != ExitCode.Ok)
        {
            return code;
        }

        return session.Done(session.IsDryRun ? $"Would set lost-after to {Seconds(value)}." : Describe(value));
    }

    private static (TimeSpan? Value, string Error) Parse(string text)
    {
        if (HoconUnits.TryDuration(text, null, out var value).Length > 0)
        {
            return (null, $"'{PlainText.Line(text)}' is not a duration. Write lost-after with its unit, such as {HoconUnits.Show(LostAfterOption.Default)}.");
        }

        return LostAfterOption.ProblemOf(value) is { } problem ? (null, $"{problem}.") : (value, "");
    }

    private static string Describe(TimeSpan value) =>
        $"A node counts as failed after {Seconds(value)} of silence (lost-after)."
        + (value < LostAfterOption.ShortestAdvised ? " A virtual machine or a switch that pauses for that long gets a healthy host fenced." : "");

    private static string Seconds(TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.###} s");

    // Only the totem section has these keys, and corosync uses the last value of each.
    private static TimeSpan? Totem(string corosync, string key) => corosync.Split('\n')
        .Select(line => Setting().Match(line)).LastOrDefault(match => match.Groups[1].Value == key) is { } found
        ? TimeSpan.FromMilliseconds(int.Parse(found.Groups[2].Value, CultureInfo.InvariantCulture)) : null;

    [GeneratedRegex(@"^\s*([a-z_]+)\s*:\s*([0-9]{1,9})\s*(#.*)?$")]
    private static partial Regex Setting();
}
