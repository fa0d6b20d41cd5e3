using System.Globalization;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The <c>admin_epoch</c> of the XML that we print. Our revisions start at 1 after a takeover, so it must
/// exceed Pacemaker's. Otherwise a CIB file from before the takeover would count as newer than the cluster's.</summary>
public static class AdminEpoch
{
    /// <summary>The cluster option.</summary>
    public const string Option = JsonRecords.Prefix + "admin-epoch";

    /// <summary>The attribute of the XML's root element.</summary>
    public const string Attribute = "admin_epoch";

    /// <summary>Returns the number, or null if the text is not one.</summary>
    public static long? Parse(string? text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>Returns the stored number, or null if the cluster was not taken over.</summary>
    public static long? Of(Configuration configuration) => Parse(configuration.Property(Option));

    /// <summary>Returns the change that makes every version of this cluster newer than a CIB from Pacemaker.</summary>
    public static CibChange.SetProperty After(Cib pacemaker, string reason)
    {
        var next = (Parse(pacemaker.ImportedAttributes.GetValueOrDefault(Attribute)) ?? 0) + 1;
        return new(Option, next.ToString(CultureInfo.InvariantCulture), reason);
    }
}
