using Ha.Api.Replies;
using Ha.Daemon.Web;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Cli.Commands.Access;

/// <summary>Gives one <c>ha token</c> command the tokens of this node's files and, if the daemon responds, those of the
/// cluster.</summary>
/// <param name="usesDaemon">False if the files may belong to another daemon than the socket does.</param>
/// <param name="admin">The user for whom the daemon runs the command, or null.</param>
internal sealed class TokenSession(
    Invocation call, WebTokenStore store, bool usesDaemon, string? admin, CancellationToken cancel)
{
    // Another command or a daemon may change the same record at the same time.
    private const int MaxAttempts = 3;
    private static readonly TimeSpan s_retryPause = TimeSpan.FromMilliseconds(100);

    private const string Later = "The other nodes receive changes once this node's ha daemon is running and has quorum.";

    private CibReply? _state;
    private Cib? _cib;

    /// <summary>The known tokens and revocations.</summary>
    public WebTokenSet Known { get; private set; } = new([], []);

    /// <summary>Why the command cannot act for the cluster; null if it can.</summary>
    public string? WhyLocal =>
        _cib is null || _state is null
            ? $"The command used only this node's files, because {(usesDaemon ? "the ha daemon is not responding" : "--state was given")}. {Later}"
        : Witnesses.Contains(_cib.Configuration, _state.Node)
            ? "This node is a witness, so the command applies only to its own tokens. For the cluster's tokens, run it on another node."
        : _state.Active ? null : $"The command applies only to this node, which cannot change the cluster now. {Later}";

    /// <summary>Names the nodes that do not follow the cluster's tokens now; null if there are none.</summary>
    public string? Exceptions => _cib is { } cib
        && cib.Configuration.Nodes.Where(node => node.Name != _state?.Node).Select(node => ExceptionOf(cib, node.Name))
            .OfType<string>().ToList() is [_, ..] texts
        ? string.Join(" ", texts) : null;

    /// <summary>Reads the files and the cluster's records.</summary>
    public async Task Refresh()
    {
        Known = WebTokenSet.Merge([store.Read()]);
        if (usesDaemon)
        {
            using var client = call.Connect();
            (_state, _cib, _) = await client.ReadCib(cancel);
        }

        if (_cib is not null && _state is not null)
        {
            Known = WebTokenRecords.ForNode(Known, _cib.Configuration, _state.Node);
        }
    }

    /// <summary>Saves a change of one user's tokens on this node, and then in the cluster.</summary>
    /// <returns>A warning if the change does not hold on every node yet, and otherwise null.</returns>
    public async Task<string?> Save(WebTokenSet changed, string name)
    {
        await store.Merge(changed);
        using var client = call.ConnectForChange();
        for (var attempt = 1; WhyLocal is null; attempt++)
        {
            var change = WebTokenRecords.Changes(changed, _cib!.Configuration, _state!.Node)
                .FirstOrDefault(one => one.Name == WebTokenRecords.OptionOf(name));
            if (change is null)
            {
                return Exceptions;
            }

            CibChange signed = admin is null ? change : change with { Reason = $"{change.Reason}, on behalf of {admin}" };
            var sent = await client.Submit(signed, cancel);
            if (sent.Value is { Outcome: "ok" })
            {
                return Exceptions;
            }

            if (attempt == MaxAttempts || sent.Value is not { Outcome: "fail" })
            {
                return $"The change is saved on this node, but the cluster has not confirmed it ({(sent.Value?.Text ?? sent.Error?.Text)?.TrimEnd('.')}). {Later}";
            }

            await Task.Delay(s_retryPause, TimeProvider.System, cancel);
            await Refresh();
        }

        return WhyLocal;
    }

    private static string? ExceptionOf(Cib cib, string name) =>
        Witnesses.Contains(cib.Configuration, name) || cib.Status.Find(name) is { IsProcessUp: true } ? null
            : $"{name} is offline, and receives the change when it rejoins.";
}
