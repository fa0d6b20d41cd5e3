using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Parses an agent's parameters one at a time and collects the validation errors.</summary>
public sealed class ParameterParser(ValueMap<string> parameters)
{
    private readonly List<ParameterError> _errors = [];

    /// <summary>The errors found so far, at most one for each parameter. Tolerated errors come last.</summary>
    public ValueList<ParameterError> Errors =>
        _errors.Count == 0 ? [] : _errors.OrderBy(error => error.IsTolerated).ToValueList();

    /// <summary>True if the agent can operate with the parameters.</summary>
    public bool IsUsable => _errors.TrueForAll(error => error.IsTolerated);

    /// <summary>Records an error if the parameter is missing or empty.</summary>
    public void Require(string name, string fix)
    {
        if (Text(name).Length == 0)
        {
            Add(new ParameterError(name, $"{name} is missing", fix));
        }
    }

    /// <summary>Returns the trimmed value; empty if the parameter is not set.</summary>
    public string Text(string name) => parameters.GetValueOrDefault(name)?.Trim() ?? "";

    /// <summary>Returns the value as it is written, or null if it is unset or empty.</summary>
    public string? Verbatim(string name) => parameters.GetValueOrDefault(name) is [_, ..] text ? text : null;

    /// <summary>Returns an absolute path, or null if the parameter is unset.</summary>
    public string? Path(string name)
    {
        var path = Verbatim(name);
        if (path is not null && (path[0] != '/' || path.Any(char.IsControl)))
        {
            AddError(name, "", "write an absolute path");
        }

        return path;
    }

    /// <summary>Returns the items of a comma-separated value.</summary>
    public ValueList<string> Items(string name) => Text(name)
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).ToValueList();

    /// <summary>Returns an integer in the inclusive range, or <paramref name="fallback"/> if the parameter is unset or
    /// invalid.</summary>
    public int Number(string name, int min, int max, int fallback)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return fallback;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= min
            && number <= max)
        {
            return number;
        }

        AddError(name, "", $"write a number from {min} to {max}");
        return fallback;
    }

    /// <summary>Returns a boolean, or <paramref name="fallback"/> if the parameter is unset or invalid.</summary>
    public bool Flag(string name, bool fallback)
    {
        var text = Text(name);
        if (text.Length > 0 && BooleanText.Parse(text) is null)
        {
            AddError(name, "", "write true or false");
        }

        return BooleanText.Parse(text, fallback);
    }

    /// <summary>Returns one of the given keywords, or <paramref name="fallback"/> if the parameter is unset or
    /// invalid.</summary>
    public string Keyword(string name, string fallback, params string[] words)
    {
        var text = Text(name);
        if (text.Length == 0 || words.Contains(text, StringComparer.Ordinal))
        {
            return text.Length == 0 ? fallback : text;
        }

        AddError(name, "", $"write {string.Join(", ", words[..^1])} or {words[^1]}");
        return fallback;
    }

    /// <summary>Returns a duration in the inclusive range, or <paramref name="fallback"/> if the parameter is unset or
    /// invalid. A number without a unit means seconds.</summary>
    public TimeSpan Duration(string name, TimeSpan fallback, TimeSpan min, TimeSpan max)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return fallback;
        }

        var isDuration = HoconUnits.TryDuration(text, "s", out var length).Length == 0;
        if (isDuration && length >= min && length <= max)
        {
            return length;
        }

        var problem = !isDuration ? "" : length < min ? "this duration is too short" : "this duration is too long";
        AddError(name, problem, $"write a duration from {HoconUnits.Show(min)} to {HoconUnits.Show(max)}");
        return fallback;
    }

    /// <summary>Records an error, unless the parameter already has one.</summary>
    /// <param name="name">The parameter.</param>
    /// <param name="text">The explanation; empty to say only that the value is not valid.</param>
    /// <param name="fix">The suggested fix.</param>
    public void AddError(string name, string text, string fix) => Add(ErrorOf(name, text, fix));

    /// <summary>Like <see cref="AddError"/>, for a value that is <see cref="ParameterError.IsTolerated"/>.</summary>
    public void AddTolerated(string name, string text, string fix) =>
        Add(ErrorOf(name, text, fix) with { IsTolerated = true });

    /// <summary>Like <see cref="AddError"/>, for a parameter that the other parameters rule out.</summary>
    public void AddConflict(string name, string text, string fix) =>
        Add(ErrorOf(name, text, fix) with { IsForAnyValue = true });

    /// <summary>Records an error with its own message, unless the parameter already has one that is as grave.</summary>
    public void Add(ParameterError error)
    {
        _errors.RemoveAll(known => known.Name == error.Name && known.IsTolerated && !error.IsTolerated);
        if (!_errors.Exists(known => known.Name == error.Name))
        {
            _errors.Add(error);
        }
    }

    private ParameterError ErrorOf(string name, string text, string fix)
    {
        var subject = SecretChecks.IsSecret(name) || !parameters.TryGetValue(name, out var value)
            ? name : $"{name} is '{value}'";
        return new ParameterError(name, text.Length == 0 ? $"{subject}, which is not valid" : $"{subject}: {text}", fix);
    }
}
