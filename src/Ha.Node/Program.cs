using Ha.Cli.CrmTools;
using Ha.Node;
using Ha.Node.Commands;
using Ha.Node.Events;

return AgentTools.Called() is { } tool
    ? await AgentTools.Run(tool, args, () => BuiltInAgents.Catalog, Console.Out, Console.Error)
    : args is [HistoryProcess.Verb, .. var order]
    ? HistoryProcess.RunChild(order, Console.In, Console.Out, Console.Error)
    : await CommandTree.Run(args);
