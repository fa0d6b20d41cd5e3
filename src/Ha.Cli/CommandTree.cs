using System.CommandLine;
using Ha.Actors.Runtime;
using Ha.Cli.Commands.Access;
using Ha.Cli.Commands.Agents;
using Ha.Cli.Commands.Backups;
using Ha.Cli.Commands.Changes;
using Ha.Cli.Commands.Clusters;
using Ha.Cli.Commands.Config;
using Ha.Cli.Commands.Failover;
using Ha.Cli.Commands.Help;
using Ha.Cli.Commands.Procedures;
using Ha.Cli.Commands.Queries;
using Ha.Cli.Commands.Recipes;
using Ha.Cli.Commands.Simulation;
using Ha.Cli.Commands.Storage;
using Ha.Cli.Commands.Takeover;
using Ha.Cli.Commands.VirtualRouters;
using Ha.Daemon;

namespace Ha.Cli;

/// <summary>Assembles all commands of <c>ha</c>.</summary>
internal static class CommandTree
{
    // The command tree for command lines that run inside the daemon. It is built only once, because the static global
    // options keep a reference to every tree that they were added to. Each further tree would leak about 120 KB.
    private static readonly Lazy<CommandRoot> s_inProcessTree = new(Build);

    /// <summary>Runs a command line on the console and returns its exit code.</summary>
    public static Task<int> Run(string[] args) => Run(
        args is [] ? DetachedRun.TakeArguments() ?? [] : args,
        Console.IsOutputRedirected ? Console.Out : new TerminalWriter(Console.Out),
        Console.IsErrorRedirected ? Console.Error : new TerminalWriter(Console.Error));

    /// <summary>Runs a command line with the given outputs and returns its exit code.</summary>
    public static Task<int> Run(string[] args, TextWriter output, TextWriter error) =>
        CommandRunner.Run(Build(), args, output, error);

    /// <summary>Runs a command line inside the daemon, on behalf of an API client.</summary>
    public static Task<int> RunInProcess(string[] args, InProcessInvocation call) =>
        CommandRunner.RunInProcess(s_inProcessTree.Value, args, call);

    /// <summary>Builds the tree. Each top-level command needs an entry in <see cref="CommandManual"/>.</summary>
    public static CommandRoot Build()
    {
        var root = new CommandRoot(() => BuiltInAgents.Catalog);
        QueryCommands.AddTo(root);
        ChangeCommands.AddTo(root);
        ClusterCommands.AddTo(root);
        NodeCommands.AddTo(
            root, MembershipCommands.Add(), MembershipCommands.Remove(), MembershipCommands.Replace(),
            ConfirmHostCommand.Create(), AddressCommand.Create(), MembershipCommands.Tokens(),
            MembershipCommands.Revoke());
        DatabaseCommands.AddTo(root);
        BalancerCommands.AddTo(root);
        ConditionCommands.AddTo(root);
        ProcedureCommands.AddTo(root);
        RecordCommands.AddTo(root);
        FenceCommands.AddTo(root);
        AlertCommands.AddTo(root);
        root.Add(InitCommand.Create());
        root.Add(StorageCommand.Create());
        root.Add(AgentCommands.Create());
        FileCommands.AddTo(root);
        ConfigCommands.AddTo(root);
        HelpCommands.AddTo(root);
        SecretCommands.AddTo(root);
        WebCommand.AddTo(root);
        TokenCommands.AddTo(root);
        BackupCommands.AddTo(root);
        root.Add(TakeoverCommand.Create());
        root.Add(ReportCommand.Make(Run));
        HistoryCommands.AddTo(root);
        SimulateCommand.AddTo(root);
        VrrpCommands.AddTo(root);
        TestCommand.AddTo(root);
        RehearseCommand.AddTo(root);
        return root;
    }
}
