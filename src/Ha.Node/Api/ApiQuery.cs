using System.Globalization;
using Ha.Api;
using Microsoft.AspNetCore.Http;

namespace Ha.Node.Api;

/// <summary>Parses a request's query parameters and records the first error.</summary>
internal sealed class ApiQuery(IQueryCollection query)
{
    // The largest accepted number: a century in milliseconds, which exceeds any valid duration or Unix timestamp.
    private const long MaxNumber = 100L * 366 * 24 * 3600 * 1000;

    private readonly List<string> _read = [];

    /// <summary>The first error, or empty if there is none.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns a non-negative integer parameter, or null if it is missing or invalid.</summary>
    public long? Number(string name)
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= MaxNumber)
        {
            return number;
        }

        Fail($"The query parameter '{name}' must be an integer from 0 to {MaxNumber}, not '{UserText.Printable(text)}'.");
        return null;
    }

    /// <summary>Returns a boolean parameter, or false if it is missing or invalid.</summary>
    public bool Flag(string name)
    {
        switch (Text(name))
        {
            case null or "false":
                return false;
            case "true":
                return true;
            case var text:
                Fail($"The query parameter '{name}' must be true or false, not '{UserText.Printable(text)}'.");
                return false;
        }
    }

    /// <summary>Returns a string parameter, or null if it is missing.</summary>
    public string? Text(string name)
    {
        _read.Add(name);
        var values = query[name];
        if (values.Count > 1)
        {
            Fail($"The query parameter '{name}' is given {values.Count} times. Give it only once in the URL of the API request.");
        }

        return values.Count == 0 ? null : values[0];
    }

    /// <summary>Refuses the parameters that have not been read. A change needs this, because a misspelled dryRun would
    /// otherwise apply it.</summary>
    public void RefuseOthers()
    {
        foreach (var name in query.Keys.Except(_read, StringComparer.OrdinalIgnoreCase))
        {
            Fail($"The query parameter '{UserText.Printable(name)}' is unknown, so nothing was changed. This request accepts {string.Join(" and ", _read)}.");
        }
    }

    private void Fail(string text) => Error = Error.Length == 0 ? text : Error;
}
