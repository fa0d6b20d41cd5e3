using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;

namespace Ha.InformationBase.Checks;

/// <summary>Converts the convenient spellings in a check, such as localhost, True and 10S, to the plain ones. Only
/// those are stored, because earlier releases read no others.</summary>
internal static partial class CheckForms
{
    /// <summary>Returns an address, endpoint or URL with the loopback address in place of localhost.</summary>
    public static string? WithAddress(string? text) =>
        text is null ? null : Localhost().Replace(text, "${scheme}127.0.0.1${port}");

    /// <summary>Returns the Host header for a URL with localhost; null for other text.</summary>
    public static string? HostOf(string? url) =>
        Localhost().Match(url ?? "") is { Success: true } match && match.Groups["scheme"].Success
            ? $"localhost{match.Groups["port"].Value}" : null;

    /// <summary>Returns a field's value with every check in it in the plain spelling.</summary>
    public static HoconValue Stored(string name, HoconValue value)
    {
        if (value is not HoconObject body)
        {
            return value;
        }

        var fields = body.Fields.Select(
            field => (field.Name, name == "check" ? Plain(field) : Stored(field.Name, field.Value)));
        return HoconWriter.Object(name == "check" && HostOf((body.Get("http") as HoconScalar)?.Text) is { } host
            ? fields.Append(("host", HoconWriter.Text(host))) : fields);
    }

    private static HoconValue Plain(HoconField field) => (field.Name, field.Value) switch
    {
        ("http" or "tcp" or "address", HoconScalar { IsNull: false } text) => HoconWriter.Text(WithAddress(text.Text)!),
        (var name, HoconScalar { IsNull: false } text) =>
            HoconWriter.Text(PlainSpelling.Of(CheckSchema.OfServer, name, text.Text)),
        _ => Stored(field.Name, field.Value),
    };

    [GeneratedRegex("^(?<scheme>https?://)?(?i:localhost)(?<port>:[0-9]+)?(?=/|$)")]
    private static partial Regex Localhost();
}
