using System.Globalization;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>Reads and compares the numbers of clone instances. The number is the part of the ID after the last
/// colon.</summary>
internal static class InstanceNumbers
{
    public static int Of(PolicyResource instance)
    {
        var colon = instance.Id.LastIndexOf(':');
        return colon >= 0 && int.TryParse(
            instance.Id.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : 0;
    }

    public static int Compare(PolicyResource one, PolicyResource other) => Of(one).CompareTo(Of(other));
}
