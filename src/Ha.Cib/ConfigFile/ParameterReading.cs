using System.Globalization;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Parameters of an agent, read one by one; what is wrong is collected.</summary>
internal sealed class ParameterReading(ValueMap<string> parameters)
{
    /// <summary>What is wrong so far: one for each parameter.</summary>
    public List<ParameterMistake> Mistakes { get; } = [];

    /// <summary>A parameter that must be there.</summary>
    public void Need(string name, string fix)
    {
        if (Text(name).Length == 0)
        {
            Mistakes.Add(new ParameterMistake(name, $"{name} is missing", fix));
        }
    }

    /// <summary>As it is; empty for none.</summary>
    public string Text(string name) => parameters.GetValueOrDefault(name)?.Trim() ?? "";

    /// <summary>Texts with commas between.</summary>
    public ValueList<string> Several(string name) => Text(name)
        .Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).ToValueList();

    /// <summary>A number.</summary>
    public int Number(string name, int least, int most, int otherwise)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return otherwise;
        }

        if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= least
            && number <= most)
        {
            return number;
        }

        Wrong(name, "", $"write a number from {least} to {most}");
        return otherwise;
    }

    /// <summary>Yes or no.</summary>
    public bool Flag(string name, bool otherwise)
    {
        var text = Text(name);
        if (text.Length > 0 && HoconUnits.Boolean(text) is null)
        {
            Wrong(name, "", "write true or false");
        }

        return HoconUnits.Boolean(text) ?? otherwise;
    }

    /// <summary>One of some words.</summary>
    public string Word(string name, string otherwise, params string[] words)
    {
        var text = Text(name);
        if (text.Length == 0 || words.Contains(text, StringComparer.Ordinal))
        {
            return text.Length == 0 ? otherwise : text;
        }

        Wrong(name, "", $"write {string.Join(", ", words[..^1])} or {words[^1]}");
        return otherwise;
    }

    /// <summary>A length of time; a bare number is seconds.</summary>
    public TimeSpan Length(string name, TimeSpan otherwise, TimeSpan least, TimeSpan most)
    {
        var text = Text(name);
        if (text.Length == 0)
        {
            return otherwise;
        }

        if (HoconUnits.TryDuration(text, "s", out var length).Length == 0 && length >= least && length <= most)
        {
            return length;
        }

        Wrong(name, "", $"write a length from {HoconUnits.Show(least)} to {HoconUnits.Show(most)}");
        return otherwise;
    }

    /// <summary>Notes a mistake, the first of each parameter.</summary>
    /// <param name="name">The parameter.</param>
    /// <param name="text">What is wrong; empty where the value alone says it.</param>
    /// <param name="fix">What to write instead.</param>
    public void Wrong(string name, string text, string fix)
    {
        if (!Mistakes.Exists(mistake => mistake.Name == name))
        {
            var says = SecretChecks.IsSecret(name) || Text(name).Length == 0 ? name : $"{name} is '{Text(name)}'";
            Mistakes.Add(new ParameterMistake(name, text.Length == 0 ? says : $"{says}: {text}", fix));
        }
    }
}
