using Ha.Api.Replies;
using Ha.InformationBase.ConfigFile;

namespace Ha.Api.Gate;

/// <summary>Refuses the <see cref="UnsafeSettings"/> that the cluster does not have yet.</summary>
internal static class UnsafeSettingRule
{
    public static IEnumerable<FindingReply> Of(GateInput input) =>
        from found in input is { Next: { } next, IsTakeover: false }
            ? UnsafeSettings.Added(input.Cib.Configuration, next) : []
        select GateText.Danger(found.Code, found.At, found.Message, found.Fix) with
        {
            ExitCode = ExitCode.BadConfiguration,
        };
}
