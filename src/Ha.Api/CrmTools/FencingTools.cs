using System.Globalization;
using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.InformationBase.Xml;
using Ha.Policy.Scheduling.CrmMon;
using static Ha.Api.CrmTools.OptionValue;

namespace Ha.Api.CrmTools;

/// <summary>Emulates stonith_admin, which agents and DRBD's fence-peer handler use to fence a node, wait for the
/// result, and query the fencing history. The functions have no side effects. Based on stonith_admin(8) and on those
/// callers.</summary>
internal static class FencingTools
{
    /// <summary>The options of stonith_admin.</summary>
    public static readonly IReadOnlyList<ToolOption> Options =
    [
        new("fence", 'F', Required), new("reboot", 'B', Required), new("unfence", 'U', Required),
        new("confirm", 'C', Required), new("history", 'H', Required), new("last", 'h', Required),
        new("list-registered", 'L', None), new("tolerance", ' ', Required), new("timeout", 't', Required),
        new("delay", 'y', Required), new("tag", 'T', Required), new("output-as", ' ', Required), new("quiet", 'q', None),
        new("verbose", 'V', None), new("broadcast", 'b', None),
    ];

    /// <summary>Runs stonith_admin and returns its output or the change to make.</summary>
    public static ToolOutcome Decide(ToolOptions options, ToolContext context)
    {
        var asked = options.LastOf("fence", "reboot", "unfence", "confirm", "history", "last", "list-registered");
        if (options.All.FirstOrDefault(one => one.Name is "timeout" or "tolerance" or "delay"
            && one.Value != "-1" && !IntervalText.TryParse(one.Value, out _)) is ({ } invalid, _))
        {
            return new ToolOutcome.Fail(ExitCode.Usage, $"--{invalid} needs a number of seconds.");
        }

        switch (asked)
        {
            case not null when options["output-as"] is not (null or "text" or "xml"):
                return new ToolOutcome.Fail(ExitCode.Unknown, "Only text and XML are supported.");
            case not ("history" or "last") when options["output-as"] is not (null or "text"):
                return new ToolOutcome.Fail(ExitCode.Unknown, "--output-as is supported only with --history and --last.");
            case "fence" or "reboot" when Seconds(options["delay"]) > 0:
                return new ToolOutcome.Fail(ExitCode.Unknown, "--delay is not supported, and the node was not fenced.");
            case "fence" or "reboot" or "unfence":
                return Fence(options, context, options[asked]!, asked switch { "fence" => "off", "reboot" => "reboot", _ => "on" });
            case "confirm":
                return new ToolOutcome.Change(new CibChange.ConfirmOff(options[asked]!, "", "stonith_admin --confirm", context.Now));
            case "history" or "last":
                return History(options, context, options[asked]!);
            case "list-registered":
                return new ToolOutcome.Print(
                    string.Join('\n', context.Cib.Configuration.Resources.SelectMany(ResourceTree.Of)
                    .OfType<Primitive>().Where(one => one.IsFencingDevice).Select(one => one.Id)));
            default:
                return new ToolOutcome.Fail(ExitCode.Usage, "No supported operation was specified. Use --fence, --reboot, --unfence, --confirm, --history, --last or --list-registered.");
        }
    }

    private static ToolOutcome Fence(ToolOptions options, ToolContext context, string node, string action)
    {
        var records = context.Cib.Status.Fencing.Where(record => record.Target == node).ToList();
        if (records.Find(record => record.State == FencingState.Pending) is { } running)
        {
            // The success of an unfencing must not count as that of a fencing, nor the reverse.
            return running.Action == "on" == (action == "on") ? new ToolOutcome.Fencing(null, running.Id)
                : new ToolOutcome.Fail(ExitCode.Failed, $"The action '{running.Action}' is in progress for {node}, so '{action}' was not requested. Try again when it has finished.");
        }

        var tolerance = action == "on" ? 0 : Seconds(options["tolerance"]);
        if (records.Exists(record => record.State == FencingState.Succeeded && record.Action != "on"
            && record.CompletedAt >= context.ClusterNow - tolerance && tolerance > 0))
        {
            return new ToolOutcome.Print("");
        }

        var id = string.Create(CultureInfo.InvariantCulture, $"person-{node}-{context.Now}");
        return new ToolOutcome.Fencing(
            new CibChange.RequestFencing(new FencingRecord
            {
                Id = id,
                Target = node,
                Action = action,
                Reason = $"{options["tag"] ?? "a user or program"} ran stonith_admin to fence this node",
                RequestedAt = context.Now,
            }),
            id);
    }

    private static ToolOutcome History(ToolOptions options, ToolContext context, string node)
    {
        var records = context.Cib.Status.Fencing.Where(record => node is "*" || record.Target == node)
            .Select(record => ClockCorrection.Dated(context.Cib, record)).ToList();
        records = options.Has("last")
            ? [.. records.Where(one => one.State == FencingState.Succeeded).TakeLast(1)] : records;
        if (options["output-as"] != "xml")
        {
            return new ToolOutcome.Print(string.Join('\n', records.Select(record => options.Has("quiet")
                ? record.CompletedAt.ToString(CultureInfo.InvariantCulture)
                : $"{record.Action} of {record.Target}: {StateOf(record)} {MonitorStatus.FenceEvent(record).Attribute("completed")?.Value}".TrimEnd())));
        }

        return MonitorTool.Result("stonith_admin", [new XElement(
            "list", new XAttribute("name", "Fencing history"), new XAttribute("count", records.Count),
            records.Select(MonitorStatus.FenceEvent))]);
    }

    private static string StateOf(FencingRecord record) => record.State switch
    {
        FencingState.Pending => "pending",
        FencingState.Succeeded => "success",
        _ => "failed",
    };

    /// <summary>Parses a duration to whole seconds; 0 if the text is missing or invalid.</summary>
    public static long Seconds(string? text) =>
        IntervalText.TryParse(text ?? "", out var length) ? (long)Math.Ceiling(length.TotalSeconds) : 0;
}
