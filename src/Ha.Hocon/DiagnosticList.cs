namespace Ha.Hocon;

/// <summary>Collects diagnostics, dropping duplicates and those over <see cref="Diagnostic.Limit"/>.</summary>
public sealed class DiagnosticList
{
    private readonly List<Diagnostic> _items = [];
    private int _errors;

    /// <summary>The diagnostics, in the order in which they were added.</summary>
    public IReadOnlyList<Diagnostic> Items => _items;

    /// <summary>True if there is at least one error.</summary>
    public bool HasErrors => _errors > 0;

    /// <summary>The number of errors.</summary>
    public int ErrorCount => _errors;

    /// <summary>True if the error limit is reached, so that further errors are dropped.</summary>
    public bool IsFull => _errors >= Diagnostic.Limit;

    /// <summary>Returns "did you mean X?" for the next error. The search through all of a file's names is skipped if
    /// that error would be dropped.</summary>
    public string Suggest(string written, IEnumerable<string> known) => IsFull ? "" : Suggestion.For(written, known);

    /// <summary>Adds an error.</summary>
    public void Error(
        string code, Position at, string message, string fix = "", RelatedPlace? related = null, int length = 1) =>
        Add(new Diagnostic(Severity.Error, code, at, message, fix, related, length));

    /// <summary>Adds a warning.</summary>
    public void Warning(
        string code, Position at, string message, string fix = "", RelatedPlace? related = null, int length = 1) =>
        Add(new Diagnostic(Severity.Warning, code, at, message, fix, related, length));

    /// <summary>Adds a warning whose source line contains a secret and must not be shown.</summary>
    public void PrivateWarning(string code, Position at, string message, string fix = "") =>
        Add(new Diagnostic(Severity.Warning, code, at, message, fix) { IsPrivate = true });

    /// <summary>Adds an error whose source line contains a secret and must not be shown.</summary>
    public void PrivateError(string code, Position at, string message, string fix = "") =>
        Add(new Diagnostic(Severity.Error, code, at, message, fix) { IsPrivate = true });

    /// <summary>Adds all diagnostics of another list.</summary>
    public void AddAll(DiagnosticList others)
    {
        foreach (var diagnostic in others.Items)
        {
            Add(diagnostic);
        }
    }

    /// <summary>Adds a diagnostic, up to the limit.</summary>
    public void Add(Diagnostic diagnostic)
    {
        var isError = diagnostic.Severity == Severity.Error;
        var isRoom = isError ? !IsFull : _items.Count - _errors < Diagnostic.Limit;
        if (isRoom && !_items.Contains(diagnostic))
        {
            _items.Add(diagnostic);
            _errors += isError ? 1 : 0;
        }
    }
}
