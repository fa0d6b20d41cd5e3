using System.Net;
using System.Net.Sockets;
using Ha.Daemon.Api;
using Ha.Daemon.Settings;
using Ha.Daemon.Web;

namespace Ha.Page.Tests;

/// <summary>A node's page on the network, as node.conf turns it on: by TLS, on loopback.</summary>
internal sealed class ServedPage : IAsyncDisposable
{
    private readonly Listener _server;

    private ServedPage(Listener server, string address, string fingerprint) =>
        (_server, Address, Fingerprint) = (server, address, fingerprint);

    public string Address { get; }

    /// <summary>Of its certificate, as the node's log has it, without colons.</summary>
    public string Fingerprint { get; }

    public static async Task<ServedPage> Of(PaperCluster cluster, AccessLog log, WebSettings? page = null)
    {
        var place = new IPEndPoint(IPAddress.Loopback, TestPorts.Next());
        page = (page ?? new WebSettings()) with { Listen = place };
        var settings = new NodeSettings { StateDirectory = cluster.Folder, Page = page };
        var said = new TaskCompletionSource<(bool IsTrouble, string Text)>(
            TaskCreationOptions.RunContinuationsAsynchronously);
        var server = WebUiServer.Start(
            settings, cluster.Routes, log, TimeProvider.System,
            (isTrouble, text) => said.TrySetResult((isTrouble, text)));
        var (isTrouble, text) = await said.Task;
        Assert.False(isTrouble, text);
        return new ServedPage(
            server, $"https://{place}", text.Split("fingerprint is ")[1].Replace(":", "", StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();
}
