using Ha.Vrrp.Protocol;

namespace Ha.Cli.Text;

/// <summary>Formats, for <c>ha vrrp decode</c>, whether a router would accept a packet. The forms are <c>accept</c>,
/// <c>accept+log:MISMATCH</c>, <c>accept (trailing ignored)</c> and <c>discard:REASON</c>.</summary>
internal static class VerdictText
{
    public static string Of(in VrrpVerdict verdict)
    {
        if (!verdict.IsAccepted)
        {
            return $"discard:{Of(verdict.Discard)}";
        }

        var logs = new List<string>();
        if (verdict.Remarks.HasFlag(VrrpRemarks.Interval))
        {
            logs.Add("interval");
        }

        if (verdict.Remarks.HasFlag(VrrpRemarks.Addresses))
        {
            logs.Add("addresses");
        }

        return (logs.Count == 0 ? "accept" : $"accept+log:{string.Join(',', logs)}")
            + (verdict.Remarks.HasFlag(VrrpRemarks.Trailing) ? " (trailing ignored)" : "");
    }

    private static string Of(VrrpDiscard discard) => discard switch
    {
        VrrpDiscard.AuthType => "auth-type",
        VrrpDiscard.FirstAddress => "first-address",
        _ => discard.ToString().ToLowerInvariant(),
    };
}
