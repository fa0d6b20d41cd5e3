using System.IO.Compression;
using System.Text.Json;
using System.Xml;
using System.Xml.Linq;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.InformationBase.Xml.Layout;

/// <summary>The layout of the CIB: the IDs, the order and the spelling with which Pacemaker or its tools wrote the
/// configuration. Configuration management compares XML, so it finds a change unless it reads back what it wrote.
/// </summary>
/// <remarks>
/// <para>The layout is a record beside the configuration. It is therefore in no file, survives <c>ha apply</c>, and is
/// ignored by older releases. The XML is generated from the configuration first, and then rearranged. An outdated
/// layout can cost an element its ID, but never changes what the XML means.</para>
/// <para>Every role can read the record, so it has no secrets. It is JSON in gzip and Base64, because the whole CIB
/// is sent to each client.</para>
/// </remarks>
public static class CibLayout
{
    /// <summary>The cluster option with the record.</summary>
    public const string Option = JsonRecords.Prefix + "cib-layout";

    private const string Section = "configuration";

    // Eight times the largest configuration.
    private const int MaxJsonBytes = 8 * CibCodec.MaxChangeBytes;

    /// <summary>True if the text is a layout.</summary>
    public static bool IsReadable(string text) => Decode(text) is not null;

    /// <summary>Returns the change that stores a layout, or null if the configuration has it already.</summary>
    /// <param name="configuration">The configuration that <paramref name="written"/> has resulted in.</param>
    /// <param name="written">The CIB as Pacemaker or a tool wrote it.</param>
    /// <param name="generated">The CIB as we generate it from the configuration.</param>
    public static CibChange.SetProperty? Store(Configuration configuration, XElement written, XElement generated)
    {
        if (written.Element(Section) is not { } section)
        {
            return null;
        }

        var text = Encode(LayoutCapture.Of(section, new XElement(generated.Element(Section)!)));
        return text == configuration.Property(Option) ? null : new CibChange.SetProperty(Option, text, "");
    }

    /// <summary>True for a change that <see cref="Store"/> has returned. A user's change has a reason.</summary>
    public static bool IsStore(CibChange change) => change is CibChange.SetProperty { Name: Option, Reason: "" };

    /// <summary>Returns a generated CIB as Pacemaker's tools show it. A cluster that was taken over leaves out the
    /// <see cref="OwnSettings"/> that no tool has written, which configuration management would delete.</summary>
    public static string Show(string generated, Configuration configuration)
    {
        var wasTakenOver = AdminEpoch.Of(configuration) is not null;
        if (!wasTakenOver && configuration.Property(Option) is null)
        {
            return generated;
        }

        var cib = XElement.Parse(generated);
        Apply(cib, configuration, hidesOwnSettings: wasTakenOver);
        return $"{cib}\n";
    }

    /// <summary>Rearranges a generated CIB in place.</summary>
    public static void Apply(XElement cib, Configuration configuration, bool hidesOwnSettings)
    {
        var section = cib.Element(Section)!;
        var layout = Decode(configuration.Property(Option)) ?? new LayoutElement(Section, "", 0, [], []);
        section.ReplaceWith(new LayoutRestore(hidesOwnSettings).Of(layout, section));
    }

    private static string Encode(LayoutElement layout)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal, leaveOpen: true))
        {
            JsonSerializer.Serialize(gzip, layout, LayoutJson.Default.LayoutElement);
        }

        return Convert.ToBase64String(packed.ToArray());
    }

    private static LayoutElement? Decode(string? text)
    {
        if (text is null)
        {
            return null;
        }

        try
        {
            using var packed = new MemoryStream(Convert.FromBase64String(text));
            using var gzip = new GZipStream(packed, CompressionMode.Decompress);
            using var json = new MemoryStream();
            var buffer = new byte[16 * 1024];
            while (json.Length <= MaxJsonBytes && gzip.Read(buffer) is > 0 and var count)
            {
                json.Write(buffer, 0, count);
            }

            var layout = JsonSerializer.Deserialize(json.ToArray(), LayoutJson.Default.LayoutElement);
            return layout is { Name: Section } && IsValid(layout) ? layout : null;
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or JsonException)
        {
            return null;
        }
    }

    private static bool IsValid(LayoutElement? element) => element is not null && IsName(element.Name)
        && element.Attributes.All(one => one is not null && IsName(one.Name)
            && (one.Written is null || CibOutput.Printable(one.Written) == one.Written))
        && element.Children.All(IsValid);

    /// <summary>True for the name of an element or attribute that needs no namespace.</summary>
    internal static bool IsName(string name) => name is not ("" or "xmlns")
        && XmlConvert.IsStartNCNameChar(name[0]) && name.All(XmlConvert.IsNCNameChar);
}
