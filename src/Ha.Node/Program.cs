using Ha.Api.CrmTools;
using Ha.Cli;
using Ha.Cli.Commands.VirtualRouters;
using Ha.Daemon;
using Ha.Daemon.Events;

return AgentTools.InvokedToolName() is { } tool
    ? await AgentTools.Run(tool, args, () => BuiltInAgents.Catalog, Console.Out, Console.Error)
    : args is [HistoryProcess.Verb, .. var childArgs]
    ? HistoryProcess.RunChild(childArgs, Console.In, Console.Out, Console.Error)
    : args is [MailCommand.Verb, .. var mailArgs]
    ? MailCommand.Run(mailArgs, Console.Error)
    : await CommandTree.Run(args);
