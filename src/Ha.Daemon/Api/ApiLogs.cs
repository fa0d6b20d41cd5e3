using Ha.Api;
using Ha.Api.Replies;
using Ha.Daemon.Hosts;
using Ha.InformationBase.Model;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles GET /v1/logs/NAME. An application may log anything, so viewers may not read it.</summary>
internal sealed class ApiLogs(INodeGateway node, ApiChanges changes)
{
    public const AccessRole NeededRole = AccessRole.Operator;

    private const int MaxMembers = 16;

    public async Task Handle(HttpContext context)
    {
        if (await changes.IsRefused(context, NeededRole))
        {
            return;
        }

        var (cib, query) = (node.View.Cib, new ApiQuery(context.Request.Query));
        var name = InstanceId.ResourceOf((string)context.Request.RouteValues["name"]!);
        var (only, count, isFailure) =
            (query.Text("node"), query.Number("lines") ?? LogsReply.DefaultLines, query.Flag("failure"));
        var (since, until) = (query.Since("since"), query.Until("until"));
        if (query.Error.Length > 0 || count is < 1 or > LogsReply.MaxLines)
        {
            await ApiServer.Refuse(
                context, StatusCodes.Status400BadRequest, ExitCode.Usage,
                query.Error.Length > 0 ? query.Error : $"The number of lines must be from 1 to {LogsReply.MaxLines}.");
            return;
        }

        if ((NameLookup.UnknownResource(cib, name)
            ?? (only is null ? null : NameLookup.UnknownNode(cib, only))) is { } unknown)
        {
            await ApiServer.Refuse(context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, unknown);
            return;
        }

        var ids = NameLookup.AllResources(cib.Configuration).Where(one => one.Id == name)
            .SelectMany(ResourceTree.PrimitivesOutsideBundles).Select(one => one.Id).Take(MaxMembers).ToList();
        var nodes = Witnesses.OtherNodes(cib.Configuration).Select(one => one.Name).Where(one => one == (only ?? one))
            .ToLookup(one => one == node.View.Self || node.View.LinkMembers.Contains(one));
        string[] words = [$"{count}", .. ResourceJournal.PeriodOf(since, until)];
        var requests = isFailure ? OfLastFailure(cib, ids, nodes[true], count) : ids.Select(
            id => new HostRequest(HostRequestKind.Logs) { Name = id, Words = words, Nodes = [.. nodes[true]] });
        var answers = (await Task.WhenAll(requests.Select(request => Ask(context, request)))).SelectMany(all => all)
            .Concat(nodes[false].Select(one => new HostAnswer(one, HostAnswer.Unreachable))).ToList();
        var lines = answers.SelectMany(ResourceJournal.LinesOf)
            .Where(line => !(ReplyTime.Parse(line.At) < since || ReplyTime.Parse(line.At) > until));
        var reply = new LogsReply
        {
            Resource = name,
            Lines = [.. lines.OrderBy(line => line.At, StringComparer.Ordinal).TakeLast((int)count)],
            Errors = [.. answers.Where(one => one.State != HostAnswer.Ok).Select(one => one.Problem()).Distinct()],
        };
        await ApiServer.Write(context, reply, ReplyJson.Default.LogsReply);
    }

    private static IEnumerable<HostRequest> OfLastFailure(
        Cib cib, List<string> ids, IEnumerable<string> nodes, long count) => (
        from id in ids
        from name in nodes
        let failedAt = ResourceJournal.LastFailureOf(cib, name, id)
        where failedAt is not null
        orderby failedAt descending, ActivityChecks.On(cib.Status.Find(name), id) == Activity.Stopped
        select new HostRequest(HostRequestKind.Logs)
        {
            Name = id,
            Words = [$"{count}", ResourceJournal.OfFailure],
            Nodes = [name],
        }).Take(1);

    private Task<HostAnswer[]> Ask(HttpContext context, HostRequest request) =>
        node.HostService?.FromClient(request, ApiServer.PrincipalOf(context), context.RequestAborted)
        ?? Task.FromResult<HostAnswer[]>([]);
}
