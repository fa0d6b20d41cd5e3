using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Parses an agent's parameters one at a time and collects the validation errors.</summary>
internal sealed class ParameterParser(ValueMap<string> parameters)
{
    /// <summary>The errors found so far, at most one for each parameter.</summary>
    public List<ParameterError> Errors { get; } = [];

    /// <summary>Records an error if the parameter is missing or empty.</summary>
    public void Require(string name, string fix)
    {
        if (Text(name).Length == 0)
        {
            Errors.Add(new ParameterError(name, $"{name} is missing", fix));
        }
    }

    /// <summary>Returns the trimmed value; empty if the parameter is not set.</summary>
    public string Text(string name) => parameters.GetValueOrDefault(name)?.Trim() ?? "";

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
        if (text.Length > 0 && HoconUnits.Boolean(text) is null)
        {
            AddError(name, "", "write true or false");
        }

        return HoconUnits.Boolean(text) ?? fallback;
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
    public void AddError(string name, string text, string fix)
    {
        if (!Errors.Exists(error => error.Name == name))
        {
            var subject = SecretChecks.IsSecret(name) || Text(name).Length == 0 ? name : $"{name} is '{Text(name)}'";
            Errors.Add(new ParameterError(name, text.Length == 0 ? $"{subject}, which is not valid" : $"{subject}: {text}", fix));
        }
    }
}
