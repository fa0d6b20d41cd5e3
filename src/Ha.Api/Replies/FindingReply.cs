namespace Ha.Api.Replies;

/// <summary>Something that the gate has found about a change.</summary>
/// <param name="Code">A diagnostic code such as HA2195, or the name of a rule. It never changes.</param>
/// <param name="Consent">What lets the change pass; one of the constants of this type.</param>
/// <param name="Text">What would happen, as full sentences.</param>
internal sealed record FindingReply(string Code, string Consent, string Text)
{
    /// <summary>Advice, which refuses nothing.</summary>
    public const string None = "none";

    /// <summary>A side effect, which --yes or the finding's code accepts.</summary>
    public const string Yes = "yes";

    /// <summary>An outage or a danger to data, which only the finding's code accepts.</summary>
    public const string ByCode = "code";

    /// <summary>A deletion, for which the request must name the resources.</summary>
    public const string ByName = "name";

    /// <summary>The cluster cannot carry out the change.</summary>
    public const string Never = "never";

    /// <summary>What to do instead, or how to consent.</summary>
    public string Fix { get; init; } = "";

    /// <summary>The resources or nodes that the finding is about.</summary>
    public IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>The host that has reported the finding.</summary>
    public string? Node { get; init; }

    /// <summary>The line of the file that causes it.</summary>
    public int? Line { get; init; }

    /// <summary>True if the request lacks the consent, so that the change is refused.</summary>
    public bool Refuses { get; init; }

    /// <summary>True if a question at a terminal asks for the consent, or makes sure that advice is read.</summary>
    public bool Asks { get; init; }

    /// <summary>The exit code of a command that this finding refuses.</summary>
    public int ExitCode { get; init; } = Api.ExitCode.Refused;
}

/// <summary>What one host finds wrong with a new configuration. It travels between releases.</summary>
/// <param name="Code">A diagnostic code, or <see cref="Silent"/>.</param>
/// <param name="Resource">The primitive that it is about; empty for none.</param>
internal sealed record HostReport(string Node, string Code, string Resource, string Text, string Fix, bool IsError)
{
    /// <summary>The code for a host that has not answered.</summary>
    public const string Silent = "host-silent";
}
