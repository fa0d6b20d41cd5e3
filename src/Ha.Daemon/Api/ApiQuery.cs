using System.Globalization;
using Ha.Api;
using Ha.Api.Gate;
using Ha.InformationBase.Model;
using Ha.Policy;
using Microsoft.AspNetCore.Http;

namespace Ha.Daemon.Api;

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
        var text = Text(name);
        if (text is not null && BooleanText.Parse(text) is null)
        {
            Fail($"The query parameter '{name}' must be true or false, not '{UserText.Printable(text)}'.");
        }

        return BooleanText.IsTrue(text);
    }

    /// <summary>Returns the start of a past period, or null if it is missing or invalid.</summary>
    public DateTimeOffset? Since(string name) => Time(name, TimeText.Since);

    /// <summary>Returns a past time or the end of a past period, or null if it is missing or invalid.</summary>
    public DateTimeOffset? Until(string name) => Time(name, TimeText.Until);

    /// <summary>Returns the past time that the parameter at or atMs asks for, or null.</summary>
    public DateTimeOffset? Moment() =>
        Until("at") ?? (Number("atMs") is { } at ? DateTimeOffset.FromUnixTimeMilliseconds(at) : null);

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

    /// <summary>Returns what a request for a change agrees to.</summary>
    public Consents Consents() => new()
    {
        Yes = Flag("yes"), Plan = Text("plan"),
        Removed = Text("remove")?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [],
        Accepted = Text("accept")?.Split(',', StringSplitOptions.RemoveEmptyEntries) ?? [],
    };

    /// <summary>Responds with 400 and returns true if a parameter is invalid or has not been read. A change needs this,
    /// because a misspelled dryRun would otherwise apply it.</summary>
    public async Task<bool> IsRefused(HttpContext context)
    {
        foreach (var name in query.Keys.Except(_read, StringComparer.OrdinalIgnoreCase))
        {
            Fail($"The query parameter '{UserText.Printable(name)}' is unknown, so nothing was changed. This request accepts {string.Join(", ", _read)}.");
        }

        if (Error.Length > 0)
        {
            await ApiServer.Refuse(context, StatusCodes.Status400BadRequest, ExitCode.Usage, Error);
        }

        return Error.Length > 0;
    }

    private DateTimeOffset? Time(string name, Func<string, DateTimeOffset, TimeZoneInfo, DateTimeOffset?> parse)
    {
        if (Text(name) is not { } text)
        {
            return null;
        }

        var time = parse(text, TimeProvider.System.GetUtcNow(), ClusterTimeZone.ReadHostZone());
        if (time is null)
        {
            Fail($"The query parameter '{name}' must be a time in the past, not '{UserText.Printable(text)}'. Use a form such as {TimeText.PastForms}.");
        }

        return time;
    }

    private void Fail(string text) => Error = Error.Length == 0 ? text : Error;
}
