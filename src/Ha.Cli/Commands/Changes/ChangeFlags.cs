using System.CommandLine;
using Ha.Api.Gate;

namespace Ha.Cli.Commands.Changes;

/// <summary>The options shared by all commands that change the cluster.</summary>
internal sealed class ChangeFlags
{
    public Option<bool> DryRun { get; } = Arguments.DryRun();

    public Option<string> Wait { get; } = Arguments.Wait();

    public Option<bool> NoWait { get; } = new("--no-wait") { Description = "Return as soon as the cluster has accepted the change" };

    public Option<string> Reason { get; } = Arguments.Reason();

    public Option<bool> Yes { get; } = Arguments.Yes();

    public Option<string[]> Allow { get; } = new("--allow")
    {
        Description = "Allow the command to also stop or move these other resources as a side effect",
        AllowMultipleArgumentsPerToken = true,
    };

    public Option<string[]> Remove { get; } = new("--remove")
    {
        Description = "Confirm that this resource, group or clone is stopped and deleted (repeatable)",
        HelpName = "RESOURCE",
    };

    public Option<string[]> Accept { get; } = Arguments.Accept();

    /// <summary>True for a command that replaces the configuration.</summary>
    public bool CanRemove { get; init; }

    public void AddTo(Command command)
    {
        command.Add(DryRun);
        command.Add(Wait);
        command.Add(NoWait);
        command.Add(Reason);
        command.Add(Yes);
        command.Add(Allow);
        if (CanRemove)
        {
            command.Add(Remove);
            command.Add(Accept);
        }
    }

    /// <summary>Returns what the command line agrees to.</summary>
    /// <param name="named">The resources that the command names; null if it may stop or move any.</param>
    public Consents ConsentsOf(ParseResult parsed, IReadOnlyList<string>? named) => new()
    {
        Yes = parsed.GetValue(Yes),
        Allowed = named is null ? null : [.. named, .. parsed.GetValue(Allow) ?? []],
        Removed = parsed.GetValue(Remove) ?? [],
        Accepted = parsed.GetValue(Accept) ?? [],
    };
}
