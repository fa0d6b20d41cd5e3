using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Databases.Settings;

/// <summary>The resource parameters that all database agents have.</summary>
internal sealed record CommonParameters(string LocalSettings = "", string BeforeHook = "", string AfterHook = "")
{
    public const string Before = "before_switchover", After = "after_promotion";

    private const string Local = "local_settings";

    private static readonly AgentParameter[] s_metadata =
    [
        new()
        {
            Name = Local,
            ShortDescription = "The server settings that may differ between the nodes, separated by spaces. * matches any text",
        },
        new()
        {
            Name = Before,
            ShortDescription = "A shell command that runs on the primary before a planned demotion. If it fails, a requested move is refused",
        },
        new()
        {
            Name = After,
            ShortDescription = "A shell command that runs on the primary after each promotion, and after a refused switchover",
        },
    ];

    /// <summary>Returns an agent's own parameters, followed by these. The scheduler restarts for none of them, because
    /// it would stop all servers at once; see <see cref="ParameterRules"/>.</summary>
    public static ValueList<AgentParameter> With(IEnumerable<AgentParameter> own) =>
        own.Concat(s_metadata).Select(one => one with { IsReloadable = true }).ToValueList();

    public static CommonParameters Read(ValueMap<string> values) => new(
        values.GetValueOrDefault(Local) ?? "", values.GetValueOrDefault(Before) ?? "",
        values.GetValueOrDefault(After) ?? "");
}
