using Ha.Hocon;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Reads the kinds of values that the sections of built-in agents have in common.</summary>
internal static class SectionValues
{
    // Reads USER or USER:GROUP. Whether the account exists is checked later, on the host.
    public static string AccountOf(FileScope scope, string name)
    {
        var text = scope.Text(name) ?? "";
        if (text.Length > 0 && (text.Split(':') is not [{ Length: > 0 }, ..] and not [_, { Length: > 0 }]
            || text.Split(':').Any(part => NameChecks.Problem(part) is not null)))
        {
            ReportError(scope, name, $"{scope.Join(name)} is '{text}', which is not a valid account name", "use USER or USER:GROUP");
        }

        return text;
    }

    public static int? InRange(FileScope scope, string name, int min, int max)
    {
        if (scope.Integer(name) is not { } number)
        {
            return null;
        }

        if (number >= min && number <= max)
        {
            return number;
        }

        scope.Diagnostics.Error(
            "HA2011", scope.PlaceOf(name), $"{scope.Join(name)} is '{number}', which is out of range", $"use a number from {min} to {max}");
        return null;
    }

    public static TimeSpan? DurationInRange(FileScope scope, string name, TimeSpan min, TimeSpan max)
    {
        if (scope.Duration(name) is not { } length)
        {
            return null;
        }

        if (length >= min && length <= max)
        {
            return length;
        }

        ReportError(
            scope, name, $"{scope.Join(name)} is '{HoconUnits.Show(length)}', which is out of range",
            $"use a duration from {HoconUnits.Show(min)} to {HoconUnits.Show(max)}");
        return null;
    }

    // An invalid URL can hide its password from any pattern, so text with an @ is never shown.
    public static void ReportInvalid(FileScope scope, string key, string text, string fix)
    {
        if (text.Contains('@'))
        {
            scope.Diagnostics.PrivateError(
                "HA2011", scope.PlaceOf(key), $"{scope.Join(key)} has an invalid value, and cannot contain a user or a password", fix);
            return;
        }

        ReportError(scope, key, $"{scope.Join(key)} has the invalid value '{NameChecks.ForDisplay(EmbeddedSecrets.Hidden(text))}'", fix);
    }

    public static void ReportError(FileScope scope, string name, string what, string fix) =>
        scope.Diagnostics.Error("HA2011", scope.PlaceOf(name), what, fix);

    /// <summary>Returns an object or a list as text for an attribute.</summary>
    public static string OneLine(HoconValue value) => HoconWriter.Line(Requoted(value));

    // A value that was concatenated or substituted may need quotes that it did not have in the file.
    private static HoconValue Requoted(HoconValue value) => value switch
    {
        HoconObject body => HoconWriter.Object(body.Fields.Select(field => (field.Name, Requoted(field.Value)))),
        HoconArray list => HoconWriter.List(list.Items.Select(Requoted)),
        HoconScalar { IsNull: false } scalar => HoconWriter.Text(scalar.Text),
        _ => value,
    };
}
