using System.CommandLine.Completions;
using Ha.Api;
using Ha.Api.Replies;

namespace Ha.Cli;

/// <summary>Shell completion of node and resource names, queried from the daemon.</summary>
internal static class NameCompletion
{
    // Tab completion must not hang on a busy daemon.
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns a function that lists completions for an argument or option. The argument's name determines
    /// whether it lists resources, nodes or both.</summary>
    public static Func<CompletionContext, IEnumerable<CompletionItem>> For(string argument) => _ =>
        Status() is { } status
            ? argument switch
            {
                "resource" or "--resource" => Resources(status.Resources),
                "node" or "--node" or "--on" or "--to" => Nodes(status),
                "name" => [.. Resources(status.Resources), .. Nodes(status)],
                _ => [],
            }
            : [];

    private static StatusReply? Status()
    {
        var socket = Environment.GetEnvironmentVariable("HA_SOCKET") ?? NodeClient.DefaultSocket;
        using var client = new NodeClient(socket, s_timeout);
        return client.Get("v1/status", ReplyJson.Default.StatusReply, CancellationToken.None).GetAwaiter().GetResult().Value;
    }

    private static IEnumerable<CompletionItem> Nodes(StatusReply status) =>
        status.Nodes.Select(node => new CompletionItem(node.Name));

    private static IEnumerable<CompletionItem> Resources(IEnumerable<ResourceReply> resources) =>
        resources.SelectMany(resource => Resources(resource.Members).Prepend(new CompletionItem(resource.Id)));
}
