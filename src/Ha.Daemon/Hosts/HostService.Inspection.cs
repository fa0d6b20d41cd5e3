using System.Text.Json;
using Ha.Api.Replies;
using Ha.Daemon.HostChecks;
using Ha.Health.Records;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosts;

/// <summary>Collects the hosts' findings about a new configuration.</summary>
internal sealed partial class HostService
{
    /// <summary>Asks each node that runs resources. One that gives no answer in time is reported as silent.</summary>
    public async Task<IReadOnlyList<HostReport>> Inspect(Configuration next, CancellationToken cancel)
    {
        var view = _node.View;
        if (!ChangeInspection.IsNeeded(view.Cib.Configuration, next))
        {
            return [];
        }

        var request = new HostRequest(HostRequestKind.Inspect)
        {
            Data = CibCodec.Encode(new CibChange.SetConfiguration(next, "", null, "")),
        };
        var answers = await Task.WhenAll(
            from node in Witnesses.OtherNodes(next)
            select node.Name == _settings.Name ? Guarded(async () => [await InspectHere(request, cancel)])
                : !view.LinkMembers.Contains(node.Name)
                    ? Task.FromResult<HostAnswer[]>([new(node.Name, HostAnswer.Unreachable)])
                : _settings.IsEmbedded ? _peers.Ask([node.Name], request, cancel, ChangeInspection.Limit)
                : AskDirectly(node.Name, request.Data, cancel));
        return [.. answers.SelectMany(all => all).SelectMany(ReportsIn)];
    }

    // 1.1 would never answer. Remove that test in 1.3.
    private async Task<HostAnswer[]> AskDirectly(string node, byte[] change, CancellationToken cancel) =>
    [
        _node.View.Cib.Status.Find(node) is { } state && FeatureLevels.PublishedBy(state) <= FeatureLevels.Oldest
            ? new HostAnswer(node, HostAnswer.Unsupported)
            : await Direct.Ask(node, change, ChangeInspection.Limit, cancel) is { } answer
                ? PeerClient.Read(node, answer)
            : new HostAnswer(node, HostAnswer.Unreachable),
    ];

    private async Task<byte[]> AnswerDirectly(byte[] change)
    {
        var request = new HostRequest(HostRequestKind.Inspect) { Data = change };
        var answers = await Guarded(async () => [await InspectHere(request, _ended.Token)]);
        return JsonSerializer.SerializeToUtf8Bytes(answers[0], ReplyJson.Default.HostAnswer);
    }

    private static IEnumerable<HostReport> ReportsIn(HostAnswer answer)
    {
        if (answer is { State: HostAnswer.Ok, Data: { } data })
        {
            return JsonSerializer.Deserialize(data, ReplyJson.Default.HostReportArray)!
                .Select(report => report with { Node = answer.Node });
        }

        var cause = answer.State == HostAnswer.Unsupported ? "it runs an older version of ha"
            : "it did not answer";
        return [new(answer.Node, HostReport.Silent, "", $"{answer.Node} has not checked this change, because {cause}. Run 'ha check' there.", "", false)];
    }

    // A check can hang in a system call, so the limit does not rely on its cancellation.
    private async Task<HostAnswer> InspectHere(HostRequest request, CancellationToken cancel)
    {
        if (!CibCodec.TryDecode(request.Data ?? [], out CibChange? change, out _)
            || change is not CibChange.SetConfiguration { Configuration: var next })
        {
            return Failed("The configuration cannot be decoded.");
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(ChangeInspection.Limit);
        var token = limit.Token;
        try
        {
            var present = _node.View.Cib.Configuration;
            var found = await Task.Run(() => ChangeInspection.Of(present, next, _settings, token), token)
                .WaitAsync(token);
            return Ok() with { Data = JsonSerializer.SerializeToUtf8Bytes(found, ReplyJson.Default.HostReportArray) };
        }
        catch (OperationCanceledException)
        {
            return Failed("The check did not end in time.");
        }
    }
}
