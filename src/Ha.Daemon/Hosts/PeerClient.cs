using System.Text.Json;
using Ha.Api.Replies;
using Ha.Daemon.Hosting;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;

namespace Ha.Daemon.Hosts;

/// <summary>Sends a <see cref="HostRequest"/> to other nodes. It reads this host's node list and cluster key, so it
/// needs root but no running daemon.</summary>
internal sealed class PeerClient(NodeSettings settings)
{
    private static readonly TimeSpan s_defaultTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns nodes.conf; null with corosync, or if this host is in no cluster.</summary>
    public NodeList? ReadNodes() => settings.IsEmbedded ? EngineFiles.Of(settings).ReadNodes(out _) : null;

    /// <summary>Returns true for a witness whose requests and answers are not trusted.</summary>
    public bool IsRestricted(string name) =>
        ReadNodes()?.Nodes.Any(node => node.Name == name && node.IsRestricted) is true;

    /// <summary>Sends a request to all other nodes of nodes.conf.</summary>
    public Task<HostAnswer[]> AskAll(HostRequest request, CancellationToken cancel) => Ask(
        ReadNodes()?.Nodes.Select(node => node.Name).Where(name => name != settings.Name) ?? [], request, cancel);

    /// <summary>Sends a request to the given nodes at the same time, and returns their answers in that order.</summary>
    public async Task<HostAnswer[]> Ask(
        IEnumerable<string> nodes, HostRequest request, CancellationToken cancel, TimeSpan? timeout = null)
    {
        var list = ReadNodes();
        using var key = list is null ? null : EngineFiles.Of(settings).ReadKey(out _);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(timeout ?? s_defaultTimeout);
        var own = list?.Nodes.FirstOrDefault(node => node.Name == settings.Name);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(request, ReplyJson.Default.HostRequest);
        return await Task.WhenAll(nodes.Select(async name =>
        {
            if (key is null || own is null || list!.Nodes.FirstOrDefault(node => node.Name == name) is not { } peer)
            {
                return new HostAnswer(name, settings.IsEmbedded ? HostAnswer.Unreachable : HostAnswer.Unsupported);
            }

            var (outcome, answer) = await PeerRequests.Send(list, own.Id, peer, key, bytes, limit.Token);
            return outcome switch
            {
                PeerRequestOutcome.Answered => Read(name, answer),
                PeerRequestOutcome.WrongKey => new HostAnswer(name, HostAnswer.KeyRefused),
                PeerRequestOutcome.UnknownSender => new HostAnswer(name, HostAnswer.NotMember),
                _ => new HostAnswer(name, HostAnswer.Unreachable),
            };
        }));
    }

    /// <summary>Decodes a node's answer.</summary>
    public static HostAnswer Read(string node, byte[] bytes)
    {
        try
        {
            return JsonSerializer.Deserialize(bytes, ReplyJson.Default.HostAnswer)! with { Node = node };
        }
        catch (JsonException)
        {
            return new HostAnswer(node, HostAnswer.Failed, $"The response of the ha daemon on {node} cannot be decoded, possibly because that node runs a different version of ha. All hosts should run the same version.");
        }
    }
}
