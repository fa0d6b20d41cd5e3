using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Databases;

/// <summary>The resource parameters that all database agents have.</summary>
internal sealed record CommonParameters(string LocalSettings = "", string BeforeHook = "", string AfterHook = "")
{
    public const string Before = "before_switchover", After = "after_promotion";

    private const string Local = "local_settings";

    public static IReadOnlyList<AgentParameter> Metadata { get; } =
    [
        new()
        {
            Name = Local, IsReloadable = true,
            ShortDescription = "The server settings that may differ between the nodes, separated by spaces. * matches any text",
        },
        new()
        {
            Name = Before, IsReloadable = true,
            ShortDescription = "A shell command that runs on the primary before a planned demotion. If it fails, a requested move is refused",
        },
        new()
        {
            Name = After, IsReloadable = true,
            ShortDescription = "A shell command that runs on the primary after each promotion, and after a refused switchover",
        },
    ];

    public static CommonParameters Read(ValueMap<string> values) => new(
        values.GetValueOrDefault(Local) ?? "", values.GetValueOrDefault(Before) ?? "",
        values.GetValueOrDefault(After) ?? "");
}
