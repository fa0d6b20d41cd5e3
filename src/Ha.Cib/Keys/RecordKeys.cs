using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Checks;
using Ha.InformationBase.Records;
using static Ha.InformationBase.Records.JsonRecords;
using static Ha.InformationBase.Records.RecordKind;

namespace Ha.InformationBase.Keys;

/// <summary>Declares the JSON records in cluster options. A * in a name stands for a record's suffix.</summary>
public static class RecordKeys
{
    // Each declaration adds itself, so this field must be the first.
    private static readonly List<(object Key, RecordKind Kind)> s_all = [];

#pragma warning disable CS1591 // The type of each record describes it.
    public static readonly RecordKey<PendingPowerOn> PowerOns = Add(
        "power-on-*", "fencing", "until the host is switched on", () => RecordJson.Default.PendingPowerOn, one => one.Target);
    public static readonly RecordKey<PowerOffTime> PowerOffTimes = Add(
        "power-off-time-*", "fencing", "until the node's next fencing test, or its removal", () => RecordJson.Default.PowerOffTime, one => one.Target);
    public static readonly RecordKey<WrongDevice> WrongDevices = Add(
        "wrong-device-*", "fencing", "until the device reports the node as on, or gets another plug",
        () => RecordJson.Default.WrongDevice, one => Digest($"{one.Device} {one.Target}"));
    public static readonly RecordKey<UnreadableStatus> UnreadableStatuses = Add(
        "unreadable-status-*", "fencing", "until the device answers, or is no longer asked",
        () => RecordJson.Default.UnreadableStatus, one => Digest($"{one.Device} {one.Target}"));
    public static readonly RecordKey<StoreInUse> WitnessStore = Add(
        "witness-store", "the witness store", "while both nodes can use the store", () => RecordJson.Default.StoreInUse);
    public static readonly RecordKey<TestRun> TestRuns = Add(
        "cluster-test*", "'ha test cluster'", "until the next test", () => TestRunJson.Default.TestRun, one => TestRun.SuffixOf(one.HasOutages));
    public static readonly RecordKey<List<FailoverProof>> FailoverProofs = Add(
        "failover-proofs", "'ha test cluster'", Permanent, () => TestRunJson.Default.Proofs);
    public static readonly RecordKey<List<WatchdogProof>> WatchdogProofs = Add(
        "watchdog-proofs", "'ha test cluster'", Permanent, () => TestRunJson.Default.Watchdogs);
    public static readonly RecordKey<HostRecord> Hosts = Add(
        "host-*", "the membership", "until the node is removed", () => RecordJson.Default.HostRecord, one => one.Node);
    public static readonly RecordKey<CheckRecord> Checks = Add(
        "check-*", "a resource's check", "until the check is removed", () => RecordJson.Default.CheckRecord);
    public static readonly RecordKey<ConditionRecord> Conditions = Add(
        "condition-*", "the coordinator", "until the condition ends", () => RecordJson.Default.ConditionRecord, one => Digest(one.Key),
        isValid: one => one.Since is >= 0 and < 1L << 37);
    public static readonly RecordKey<Acknowledgment> Acknowledgments = Add(
        "ack-*", "'ha conditions ack'", "until the condition ends", () => RecordJson.Default.Acknowledgment, one => Digest(one.Key));
    public static readonly RecordKey<Procedure> Procedures = Add(
        "procedure-*", "a procedure", "for an hour after its end, or a day after a failure", () => RecordJson.Default.Procedure, one => Digest(one.Key));
#pragma warning restore CS1591

    /// <summary>The kinds of all these records.</summary>
    public static IEnumerable<RecordKind> Kinds => s_all.Select(one => one.Kind);

    internal static RecordKey<T> Of<T>()
        where T : class => s_all.Select(one => one.Key).OfType<RecordKey<T>>().Single();

    private static RecordKey<T> Add<T>(
        string pattern, string owner, string lifetime, Func<JsonTypeInfo<T>> type, Func<T, string>? suffixOf = null,
        Func<T, bool>? isValid = null)
        where T : class
    {
        var key = new RecordKey<T>(Prefix + pattern.TrimEnd('*'), type, suffixOf, isValid);
        s_all.Add((key, Option(Prefix + pattern, owner, lifetime, key.Parse)));
        return key;
    }
}
