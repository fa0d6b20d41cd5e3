using Ha.Api.Replies;
using Ha.Hocon;

namespace Ha.Api.Gate;

/// <summary>Turns a diagnostic into a finding.</summary>
internal static class GateText
{
    /// <summary>Returns a finding that only its code accepts.</summary>
    public static FindingReply Danger(string code, Position at, string message, string fix) =>
        Of(code, FindingReply.ByCode, at, message, fix) with { Fix = $"To accept that risk instead, add --accept {code}." };

    public static FindingReply Of(string code, string consent, Position at, string message, string fix) => new(
        code, consent,
        PlainText.Line($"{(at.Line > 0 ? $"{at}: " : "")}{message.TrimEnd('.')}{(fix.Length > 0 ? $"; {fix}" : "")} [{code}]."))
    {
        Line = at.Line > 0 ? at.Line : null,
    };
}
