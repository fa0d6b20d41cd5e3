using System.Text;
using Ha.Api.Gate;
using Ha.Api.Replies;
using Ha.Health.Records;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Layout;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.CrmTools;

/// <summary>Implements the Pacemaker command-line tools that agents call, such as crm_attribute and cibadmin. Each tool
/// is a link to the <c>ha</c> executable, which selects the tool by the name it was invoked under. The tools query the
/// local daemon and make changes through the replicated log, like any other client.</summary>
internal static class AgentTools
{
    /// <summary>The timeout for the daemon's reply. It is short because the calling agent's own operation timeout is
    /// running.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(25);

    private static readonly TimeSpan s_drbdPause = TimeSpan.FromSeconds(1);

    /// <summary>The maximum number of attempts at a configuration change that conflicts with a concurrent
    /// change.</summary>
    public const int MaxAttempts = 5;

    private static readonly Dictionary<string, Tool> s_tools = new(StringComparer.Ordinal)
    {
        ["crm_attribute"] = new Tool(AttributeTools.Options, AttributeTools.Attribute),
        ["crm_master"] = new Tool(AttributeTools.Options, AttributeTools.Promotion),
        ["crm_standby"] = new Tool(AttributeTools.StandbyOptions, AttributeTools.Standby),
        ["crm_failcount"] = new Tool(AttributeTools.FailCountOptions, AttributeTools.FailCount),
        ["attrd_updater"] = new Tool(AttributeTools.UpdaterOptions, AttributeTools.Updater),
        ["crm_node"] = new Tool(ClusterTools.NodeOptions, ClusterTools.Node),
        ["crm_resource"] = new Tool(ResourceTool.Options, ResourceTool.Decide),
        ["crm_mon"] = new Tool(MonitorTool.Options, MonitorTool.Decide),
        ["crm_verify"] = new Tool(VerifyTool.Options, VerifyTool.Decide),
        ["crm_simulate"] = new Tool(ActivityTools.SimulateOptions, ActivityTools.Simulate),
        ["crm_ticket"] = new Tool(TicketTools.Options, TicketTools.Decide),
        ["crmadmin"] = new Tool(ActivityTools.AdminOptions, ActivityTools.Admin),
        ["cibadmin"] = new Tool(CibAdmin.Options, CibAdmin.Decide),
        ["stonith_admin"] = new Tool(FencingTools.Options, FencingTools.Decide),
        ["crm_diff"] = new Tool(CibPatch.Options, CibPatch.Diff),
        ["pacemakerd"] = new Tool(ClusterTools.DaemonOptions, ClusterTools.Daemon),
    };

    /// <summary>The executable names of all emulated Pacemaker tools.</summary>
    public static IReadOnlyCollection<string> Names => s_tools.Keys;

    private static string Socket => Environment.GetEnvironmentVariable("HA_SOCKET") ?? NodeClient.DefaultSocket;

    private static bool IsFromDrbd => Environment.GetEnvironmentVariable("DRBD_RESOURCE") is { Length: > 0 };

    /// <summary>Returns a tool's options and the function that implements it.</summary>
    public static (IReadOnlyList<ToolOption> Options, Func<ToolOptions, ToolContext, ToolOutcome> Decide) Find(
        string name) => (s_tools[name].Options, (options, context) => Decide(name, options, context));

    private static ToolOutcome Decide(string name, ToolOptions options, ToolContext context)
    {
        var outcome = s_tools[name].Decide(options, context);
        var changes = outcome switch
        {
            ToolOutcome.Change one => one.All,
            ToolOutcome.Dampen one =>
                [new CibChange.SetAttribute(one.Node, one.Name, one.Value, IsPermanent: false, "")],
            _ => [],
        };
        if (changes.Where(change => !CibLayout.IsStore(change))
            .Select(change => RecordRegistry.WrittenBy(context.Cib, change))
            .FirstOrDefault(one => one is { IsWritable: false }) is { } kind)
        {
            return new ToolOutcome.Fail(
                ExitCode.Refused, $"Nothing was changed, because this is an internal record of {kind.Owner}. To repair one, see 'ha records --help'.");
        }

        var setsOneValue = name != "cibadmin" && !changes.OfType<CibChange.SetConfiguration>().Any();
        return context.IsFromPackage && setsOneValue && outcome is ToolOutcome.Change { Wanted: var wanted }
            ? ConfiguredValues.InsteadOf(wanted, context, PairIds.Of(options)) ?? outcome : outcome;
    }

    /// <summary>Returns the tool name under which this process was invoked; null if it is not the name of a
    /// tool.</summary>
    public static string? InvokedToolName()
    {
        // Read argv[0] from /proc, because .NET replaces it with the executable's path.
        var line = File.ReadAllBytes("/proc/self/cmdline").AsSpan();
        var end = line.IndexOf((byte)0);
        var name = Path.GetFileName(Encoding.UTF8.GetString(end < 0 ? line : line[..end]));
        return s_tools.ContainsKey(name) ? name : null;
    }

    /// <summary>Runs a tool and returns its exit status.</summary>
    public static async Task<int> Run(
        string name, string[] args, Func<AgentCatalog> agents, TextWriter output, TextWriter error)
    {
        var tool = s_tools[name];
        if (!ToolOptions.TryParse(args, tool.Options, out var options, out var parseError))
        {
            await error.WriteLineAsync($"{name}: {parseError}");
            return ExitCode.Usage;
        }

        if (Environment.GetEnvironmentVariable("CIB_shadow") is { Length: > 0 })
        {
            await error.WriteLineAsync($"{name}: CIB_shadow is set, but only the tools in /usr/sbin support a shadow CIB.");
            return ExitCode.Unknown;
        }

        var (given, file, failure) = ToolFiles.Read(name, options);
        if (failure is not null)
        {
            return await PrintResult(name, failure, output, error);
        }

        if (file is not null || name is "pacemakerd" or "crm_diff"
            || (name == "crm_verify" && !options.Has("live-check")))
        {
            // No daemon is needed: the CIB comes from a file, or the tool does not use cluster state.
            var context = file ?? new ToolContext(Cib.Empty, "", HasQuorum: false, null);
            var step = tool.Decide(options, context with { InputTexts = given, Now = Now(), Agents = agents });
            return await PrintResult(name, ToolFiles.Write(step), output, error);
        }

        using var client = new NodeClient(Socket, s_timeout);
        return await RunAgainstDaemon(name, options, given, agents, client, output, error);
    }

    private static async Task<int> RunAgainstDaemon(
        string name, ToolOptions options, ValueList<string>? given, Func<AgentCatalog> agents, NodeClient client,
        TextWriter output, TextWriter error)
    {
        // If its fence-peer handler fails, DRBD keeps I/O frozen until the peer returns, and never calls the handler
        // again. One node of two can commit the handler's patch only after the other is fenced, so the patch waits for
        // that, however long it takes, and also for a daemon that an overloaded host slows down. A repeated patch is
        // harmless, because it names the revision that it changes.
        var isFromDrbd = name == "cibadmin" && options.Has("patch") && IsFromDrbd;
        for (var tries = 1; ; tries++)
        {
            var (state, cib, failure) = await client.ReadCib(default);
            while (isFromDrbd && (state is { Active: false, Quorate: true } || failure is { Code: ExitCode.TimedOut }))
            {
                await Task.Delay(s_drbdPause, TimeProvider.System);
                (state, cib, failure) = await client.ReadCib(default);
            }

            if (state is null || cib is null)
            {
                await error.WriteLineAsync($"{name}: {failure!.Text}");
                return failure.Code;
            }

            var context = new ToolContext(
                cib, state.Node, state.Active || state.Quorate,
                Environment.GetEnvironmentVariable("OCF_RESOURCE_INSTANCE"))
            {
                Agents = agents,
                Now = Now(),
                InputTexts = given,
                IsFromDrbd = IsFromDrbd,
            };
            context = state.Active || context.Resource is not null || IsFromDrbd ? context : context.WithoutEpoch();
            var step = Decide(name, options, context) switch
            {
                ToolOutcome.Fencing fencing =>
                    await ToolFencing.RequestAndWait(client, fencing, FencingTools.Seconds(options["timeout"])),
                ToolOutcome.Wait wait => await ToolWait.UntilIdle(Socket, wait, context),

                // This process is about to exit and cannot wait out the dampening delay.
                ToolOutcome.Dampen dampen => new ToolOutcome.Change(new CibChange.SetAttribute(
                    dampen.Node, dampen.Name, dampen.Value, IsPermanent: false, CibChange.AgentReason)),
                var other => other,
            };
            if (step is not ToolOutcome.Change change)
            {
                return await PrintResult(name, step, output, error);
            }

            var (wanted, sent) = await Send(client, change);
            if (sent.Value is { Outcome: "fail" } moved && IsRevisionConflict(wanted, moved.Revision) && tries < MaxAttempts)
            {
                continue;
            }

            if (isFromDrbd && sent.Value is not { Outcome: "ok" } && tries < MaxAttempts)
            {
                await Task.Delay(s_drbdPause, TimeProvider.System);
                continue;
            }

            return await PrintResult(name, OutcomeOf(sent.Value, sent.Error), output, error);
        }
    }

    // Returns the first change that fails, or else the last one.
    private static async Task<(CibChange Change, ApiResult<ChangeReply> Reply)> Send(
        NodeClient client, ToolOutcome.Change step)
    {
        if (step.LateRevision is { } revision && await client.Preview(revision, step.Consents, default) is var preview
            && (preview.Error ?? ChangeGate.Refusal(preview.Value!.Findings ?? [])) is { } refusal
            && refusal.Code != ExitCode.RevisionMoved)
        {
            return (revision, new(null, refusal));
        }

        Task<ApiResult<ChangeReply>> Post(CibChange change) => client.Submit(change, default, step.Consents);
        foreach (var change in step.Before)
        {
            if (await Post(change) is { Value: not { Outcome: "ok" } } failure)
            {
                return (change, failure);
            }
        }

        return (step.Wanted, await Post(step.Wanted));
    }

    private static ToolOutcome OutcomeOf(ChangeReply? reply, ErrorReply? refusal) => reply switch
    {
        null => ToolOutcome.Fail.Of(refusal!),
        { Outcome: "ok" } => new ToolOutcome.Print(""),
        { Outcome: "fail" } => new ToolOutcome.Fail(ExitCodeOf(reply.Code), reply.Text),
        _ => new ToolOutcome.Fail(ExitCode.TimedOut, reply.Text),
    };

    /// <summary>Returns a tool's exit status for a change that the cluster cannot carry out.</summary>
    public static int ExitCodeOf(int? code) =>
        code is ExitCode.Refused or ExitCode.BadConfiguration ? code.Value : ExitCode.Failed;

    /// <summary>True if another configuration change was committed first, so that this change must be recomputed and
    /// retried.</summary>
    public static bool IsRevisionConflict(CibChange wanted, long revision) =>
        wanted is CibChange.SetConfiguration { ExpectedRevision: { } seen } && seen != revision;

    private static long Now() => TimeProvider.System.GetUtcNow().ToUnixTimeSeconds();

    private static async Task<int> PrintResult(string name, ToolOutcome step, TextWriter output, TextWriter error)
    {
        switch (step)
        {
            case ToolOutcome.Fail fail:
                await error.WriteLineAsync($"{name}: {fail.Text}");
                return fail.ExitCode;
            case ToolOutcome.Print { File: var (path, text) } when PrivateFile.Write(path, text) is { Length: > 0 } why:
                await error.WriteLineAsync($"{name}: Cannot write {path}: {why}");
                return ExitCode.Failed;
            case ToolOutcome.Print { Text.Length: > 0 } print:
                await output.WriteLineAsync(print.Text);
                return print.Code;
            default:
                return ExitCode.Ok;
        }
    }

    private sealed record Tool(IReadOnlyList<ToolOption> Options, Func<ToolOptions, ToolContext, ToolOutcome> Decide);
}
