using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Turns the pcmk_* parameters of fence devices back into the keys that <see cref="FencingReader"/> makes them
/// from, for display. A value that its key cannot express exactly stays a parameter.</summary>
internal static class FencingKeys
{
    public const string TargetMap = "target-map";

    /// <summary>Converts the devices in a <see cref="ConfigurationTree"/>.</summary>
    public static HoconObject In(HoconObject tree) => HoconWriter.Object(tree.Fields.Select(section =>
        section is { Name: "fencing", Value: HoconObject devices }
            ? (section.Name, HoconWriter.Object(devices.Fields.Select(one => (one.Name, DeviceOf(one.Value)))))
            : (section.Name, section.Value)));

    private static HoconValue DeviceOf(HoconValue value)
    {
        if (value is not HoconObject device || device.Get("params") is not HoconObject parameters)
        {
            return value;
        }

        var fields = new TreeFields()
            .Values(device.Fields.Where(one => one.Name != "params").Select(one => (one.Name, one.Value)));
        var others = new TreeFields();
        foreach (var parameter in parameters.Fields)
        {
            if (parameter.Value is HoconScalar scalar && KeyOf(parameter.Name, scalar.Text) is { } key)
            {
                fields.Value(key.Name, key.Value);
            }
            else
            {
                others.Value(parameter.Name, parameter.Value);
            }
        }

        return fields.Object("params", others).Build();
    }

    private static (string Name, HoconValue Value)? KeyOf(string parameter, string text) => parameter switch
    {
        FencingReader.HostList when text.AsSpan().IndexOfAny(',', ';') < 0 =>
            ("targets", HoconWriter.List(text.Split(' ').Select(HoconWriter.Text))),
        FencingReader.HostMapName when MapOf(text) is { } map => (TargetMap, map),
        FencingReader.DelayBase when IsDuration(text) => ("delay-base", HoconWriter.Text(text)),
        FencingReader.DelayMax when IsDuration(text) => ("delay-max", HoconWriter.Text(text)),
        _ => null,
    };

    private static bool IsDuration(string text) => HoconUnits.TryDuration(text, null, out _).Length == 0;

    private static HoconObject? MapOf(string text)
    {
        var pairs = HostMap.Read(text).DistinctBy(pair => pair.Key).ToList();
        return string.Join(';', pairs.Select(pair => HostMap.Write(pair.Key, pair.Value))) == text
            ? HoconWriter.Object(pairs.Select(pair => (pair.Key, (HoconValue)HoconWriter.Text(pair.Value))))
            : null;
    }
}
