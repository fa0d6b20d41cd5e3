using System.CommandLine;
using Ha.Api;
using Ha.InformationBase.Model;
using Ha.Policy;

namespace Ha.Cli;

/// <summary>An option whose value is a past time, in the host's time zone.</summary>
internal sealed class PastTimeOption : Option<string>
{
    private readonly Func<string, DateTimeOffset, TimeZoneInfo, DateTimeOffset?> _parse;

    /// <param name="parse"><see cref="TimeText.Since"/> or <see cref="TimeText.Until"/>.</param>
    public PastTimeOption(
        string name, string description, Func<string, DateTimeOffset, TimeZoneInfo, DateTimeOffset?> parse)
        : base(name)
    {
        (Description, HelpName, _parse) = (description, "TIME", parse);
        Validators.Add(result =>
        {
            if (result.Tokens is [{ Value: var text }, ..] && Parse(text) is null)
            {
                result.AddError(Refusal(name, text));
            }
        });
    }

    /// <summary>Returns the error for a value that is no past time.</summary>
    public static string Refusal(string name, string text) =>
        $"{name} '{UserText.Printable(text)}' is not a time in the past. Use a form such as {TimeText.PastForms}.";

    /// <summary>Returns the time; null if the option is not given.</summary>
    public DateTimeOffset? In(ParseResult parsed) => parsed.GetValue(this) is { } text ? Parse(text) : null;

    /// <summary>Returns the time as a parameter to append to a query; empty if the option is not given.</summary>
    public string AsQuery(ParseResult parsed) =>
        In(parsed) is { } time ? $"&{Name.TrimStart('-')}={TimeText.Show(time, TimeZoneInfo.Utc)}" : "";

    private DateTimeOffset? Parse(string text)
    {
        // The end of the current second is not in the past yet, and nothing is recorded before 1970.
        var now = TimeProvider.System.GetUtcNow();
        var time = _parse(text, now, ClusterTimeZone.ReadHostZone());
        return time > now ? now : time < DateTimeOffset.UnixEpoch ? DateTimeOffset.UnixEpoch : time;
    }
}
