using Ha.InformationBase.Model;
using Ha.Resources.Fencing;

namespace Ha.Actors.Fencing;

/// <summary>The fencing requests of <c>ha test cluster</c>, which can ask for one level. The level is part of the
/// request's ID, because the previous release would reject a new field.</summary>
public static class TestFencing
{
    private const string Prefix = FenceRaceRules.TestPrefix + "cluster-test-";
    private const char Separator = '/';

    /// <summary>Returns the ID of a request.</summary>
    /// <param name="step">Identifies the step of the test.</param>
    /// <param name="devices">The level's devices, joined with "+"; empty for all levels.</param>
    public static string IdOf(string step, string devices) => $"{Prefix}{step}{Separator}{devices}";

    /// <summary>True if the request is one of a test.</summary>
    public static bool Includes(FencingRecord request) => request.Id.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>Returns why a node must not carry out a test's request, or null. With a wrong plug, it may have reset
    /// itself for this request, and would do so again after each boot.</summary>
    public static string? WhyNotRepeated(Cib cib, FencingRecord request, string self) =>
        Includes(request) && cib.Status.Find(self)?.ProcessSince > request.RequestedAt
            ? $"not repeated, because {self} has restarted since the test requested it" : null;

    /// <summary>Returns the change that ends a pending request.</summary>
    public static CibChange.RecordFencing Withdrawal(FencingRecord request, string why, long now) =>
        new(request.Id, FencingState.Failed, "", why, now);

    /// <summary>Returns the devices that a request must not use, because they are outside its level.</summary>
    public static IEnumerable<string> OtherDevices(Configuration configuration, FencingRecord request) =>
        Includes(request) && request.Id.Split(Separator, 2) is [_, { Length: > 0 } level]
            ? FencingDevices.ConfiguredAttempts(configuration, request.Target).SelectMany(devices => devices)
                .Select(device => device.Id).Except(level.Split('+'))
            : [];
}
