using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Model;

namespace Ha.Api.CrmTools;

/// <summary>Carries out --wait and --restart of crm_resource.</summary>
internal static class ToolWait
{
    public static async Task<ToolOutcome> UntilIdle(string socket, ToolOutcome.Wait step, ToolContext context)
    {
        using var client = new NodeClient(socket, ApiLimits.MaxLongPoll + ApiLimits.ChangeDeadline);
        long index = 0;
        if (step.Wanted is not null)
        {
            var sent = await client.Submit(step.Wanted, default);
            if (sent.Value is not { Outcome: "ok" })
            {
                return new ToolOutcome.Fail(sent.Error?.Code ?? ExitCode.Failed, sent.Error?.Text ?? sent.Value!.Text);
            }

            index = sent.Value.Index;
        }

        var (idle, error) = await IdleWait.Run(client, index, step.Limit, default);
        if (error is not null)
        {
            return new ToolOutcome.Fail(error.Code, error.Text);
        }

        return step.Wanted is not null && idle is not null
            && OutcomeView.Failures(step.Wanted, context.Cib, idle, context.ClusterNow) is [var first, ..]
            ? new ToolOutcome.Fail(ExitCode.Failed, first.Text) : new ToolOutcome.Print("");
    }
}
