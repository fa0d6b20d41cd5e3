using Ha.InformationBase.Model;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Cli.CrmTools;

/// <summary>What a helper command comes to: a closed family.</summary>
internal abstract record ToolStep
{
    private ToolStep()
    {
    }

    /// <summary>Print this and end well, or with the code that says what was found.</summary>
    public sealed record Say(string Text) : ToolStep
    {
        /// <summary>How it ends.</summary>
        public int Code { get; init; }
    }

    /// <summary>Put this into the cluster's log, and end well when it is committed.</summary>
    public sealed record Change(CibChange Wanted) : ToolStep;

    /// <summary>Put this into the file that CIB_file names, and end well.</summary>
    public sealed record Rewrite(string Text) : ToolStep;

    /// <summary>Put this into the log, null where somebody asked before, and end when the fencing request with this id
    /// is over.</summary>
    public sealed record Fencing(CibChange? Wanted, string Id) : ToolStep;

    /// <summary>Let a node attribute change, with those of other nodes, after a delay; with none at once, and whatever
    /// waited is forgotten.</summary>
    /// <param name="Node">The node.</param>
    /// <param name="Name">The attribute.</param>
    /// <param name="Value">Null to remove it.</param>
    /// <param name="Seconds">The delay.</param>
    public sealed record Dampen(string Node, string Name, string? Value, long Seconds) : ToolStep;

    /// <summary>Complain, and end with this exit code of Pacemaker's.</summary>
    public sealed record Fail(int ExitCode, string Text) : ToolStep;
}

/// <summary>What a helper command knows when it decides.</summary>
/// <param name="Cib">The committed state.</param>
/// <param name="Node">The node that it runs on.</param>
/// <param name="HasQuorum">The node is in an active epoch, or would have the votes for one.</param>
/// <param name="Resource">The resource (instance) whose agent calls it; null where none does.</param>
internal sealed record ToolScene(Cib Cib, string Node, bool HasQuorum, string? Resource)
{
    /// <summary>Returns the built-in agents, whose rules a new configuration must pass before cibadmin sends it to the
    /// cluster. Not needed when the tool works on a file.</summary>
    public Func<AgentCatalog> Agents { get; init; } =
        static () => throw new InvalidOperationException("the tool was not given the built-in agents");

    /// <summary>Seconds since 1970.</summary>
    public long Now { get; init; }

    /// <summary>The text of the file that CIB_file names: the command is about it, and not about the cluster. Null
    /// where none is named.</summary>
    public string? FileText { get; init; }

    /// <summary>What --xml-file and --xml-pipe name, or other files of the command; null where there are none.
    /// </summary>
    public ValueList<string>? Given { get; init; }
}
