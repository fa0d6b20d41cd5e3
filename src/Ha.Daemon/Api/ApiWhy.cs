using Ha.Actors.Replication;
using Ha.Api;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.Daemon.Events;
using Ha.Health;
using Ha.Health.Facts;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Policy;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

/// <summary>Handles GET /v1/why/NAME: explains the state of a resource or node, now or at a past time.</summary>
internal sealed class ApiWhy(INodeGateway node, PlanCache plans, Func<long> now)
{
    // How far back to search for events that explain a past state. The cause is usually recent.
    private static readonly TimeSpan s_eventWindow = TimeSpan.FromHours(1);

    public async Task Handle(HttpContext context)
    {
        var name = context.Request.RouteValues["name"] as string ?? "";
        var query = new ApiQuery(context.Request.Query);
        var (on, isPromoted, at) = (query.Text("on"), query.Flag("promoted"), query.Moment());
        if (query.Error.Length > 0)
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, query.Error);
            return;
        }

        if (at is null)
        {
            var view = node.View;
            var (plan, local) = (plans.Of(view, now()), node.Local);
            var conditions = ConditionView.About(name, new HealthInput(view, plan, now(), local));
            plan = plan with
            {
                Resources = plan.Resources.Select(one => HealthRules.WithLocalResults(view, one, local)).ToValueList(),
            };
            await Write(
                context, view, plan, new Question(name, on, isPromoted, now()) { Conditions = conditions },
                node.EventsAfter(0), null);
            return;
        }

        var moment = at.Value;
        var then = await PastState.At(node, moment, context.RequestAborted);
        if (then.Cib is not { } cib)
        {
            await ApiServer.Refuse(context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject, then.Error);
            return;
        }

        var seconds = ClockCorrection.ToCluster(cib, moment.ToUnixTimeSeconds());
        var text = ReplyTime.Of(moment);
        var events = await new EventFilter(null, null, null, null, moment - s_eventWindow)
            .Find(node, 0, context.RequestAborted);
        await Write(
            context, FileWhyView.ViewOf(cib), PolicyEngine.Plan(cib, seconds),
            new Question(name, on, isPromoted, seconds),
            [.. events.Events.Where(item => string.CompareOrdinal(item.At, text) <= 0)], text,
            GapNote(events.Events, text));
    }

    // Nothing is recorded while all daemons are down, so the last recorded state says nothing about that time.
    private static string GapNote(IReadOnlyList<EventReply> events, string at) =>
        events.FirstOrDefault(item => string.CompareOrdinal(item.At, at) > 0 && item.Kind == "member") is { } next
        && events.Any(item => item.Code == EventCodes.ClusterRestarted && item.At == next.At)
        && !events.Any(item => item.Number < next.Number && string.CompareOrdinal(item.At, at) > 0)
            ? $"The cluster restarted at {next.At}, and may have been down at this time. Its last recorded state was: " : "";

    private static Task Write(
        HttpContext context, ReplicaView view, Plan plan, Question asked, IReadOnlyList<EventReply> events, string? at,
        string gapNote = "")
    {
        var (name, on, isPromoted, now) = asked;
        var nodeError = on is null ? null : NameLookup.UnknownNode(view.Cib, on);
        var why = nodeError is null
            ? isPromoted && WhyView.NotPromotable(view, name) is null
                ? WhyView.OfPromotion(view, plan, name)
                : WhyView.Of(view, plan, name, on, events)
            : null;
        why = why is null ? null : BalancerView.AppendTo(why, view.Cib, MemberOf(view.Cib, name), on);
        why = why is null ? null : WhyView.WithNextRuleChange(
            ConditionView.WithAgentNotes(why, view.Cib, MemberOf(view.Cib, name), on), view.Cib, now);
        return why is null
            ? ApiServer.Refuse(
                context, StatusCodes.Status404NotFound, ExitCode.NoSuchObject,
                nodeError ?? NameLookup.UnknownResourceOrNode(view.Cib, name))
            : isPromoted && WhyView.NotPromotable(view, name) is { } reason
            ? ApiServer.Refuse(context, StatusCodes.Status409Conflict, ExitCode.CannotBeReached, reason)
            // Suggested commands are omitted for a past state, since they no longer apply.
            : ApiServer.Write(
                context,
                at is null ? why with { Conditions = asked.Conditions }
                    : WithUnlogged(why with { Answer = gapNote + why.Answer, At = at, Next = [] }, name, events),
                ReplyJson.Default.WhyReply);
    }

    // A past state is rebuilt from the log, which lacks the operations of a node without quorum.
    private static WhyReply WithUnlogged(WhyReply why, string name, IReadOnlyList<EventReply> events) =>
        events.Where(item => item.Kind == "op" && item.Resource == name).MaxBy(item => item.At, StringComparer.Ordinal)
            is { Code: EventCodes.UnloggedOperation } last
            ? why with { Answer = $"The last operation was at {last.At}: {last.Text}. The cluster had not recorded that, and its state was: {why.Answer}" }
            : why;

    // Returns the ID of the cloned resource if the name is a clone, and otherwise the name itself. Agents' messages are
    // stored under that ID.
    private static string MemberOf(Cib cib, string name) =>
        cib.Configuration.Resources.OfType<Clone>().FirstOrDefault(clone => clone.Id == name) is { } found
            ? found.Child.Id : name;

    private sealed record Question(string Name, string? On, bool IsPromoted, long Now)
    {
        public IReadOnlyList<ConditionReply>? Conditions { get; init; }
    }
}
