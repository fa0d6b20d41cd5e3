using Ha.InformationBase.Model;

namespace Ha.Simulation.Rehearsal;

/// <summary>The kinds of faults in a failure simulation. A seed's kind is the seed modulo the number of kinds, so a
/// seed always gives the same schedule, regardless of which other kinds are simulated.</summary>
public enum RehearsalFault
{
    /// <summary>A node loses its power supply, including that of its BMC.</summary>
    LoseNode,

    /// <summary>Two nodes lose their power supply, one after the other.</summary>
    LoseTwo,

    /// <summary>The network splits into two partitions.</summary>
    Split,

    /// <summary>A node crashes, and fencing takes almost its full timeout.</summary>
    SlowFencing,

    /// <summary>A fence device stops responding, and then a node that it fences crashes.</summary>
    FencingDeviceDead,

    /// <summary>A resource's start, stop or monitor hangs until its timeout. For a start or stop, the resource fails
    /// first, so that recovery needs the operation.</summary>
    AgentHangs,

    /// <summary>A resource crashes.</summary>
    ResourceDies,

    /// <summary>Each node in turn is drained, rebooted and undrained.</summary>
    RollingRestart,

    /// <summary>A node crashes while its BMC keeps working.</summary>
    NodeCrashes,

    /// <summary>The daemon on a node crashes and restarts.</summary>
    ProgramDies,
}

/// <summary>The fault of one failure simulation, determined by the configuration and the seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Fault">The kind of fault.</param>
/// <param name="At">When the fault begins, relative to the time at which the cluster was first stable.</param>
/// <param name="Nodes">The affected nodes in order; for a split, the nodes of one partition.</param>
/// <param name="Resource">The affected resource; empty for none.</param>
/// <param name="Action">The operation that hangs; empty for none.</param>
/// <param name="Device">The affected fence device; empty for none.</param>
/// <param name="Gap">The time between the first and the second fault.</param>
/// <param name="Length">How long the fault lasts; zero means until the end of the run.</param>
public sealed record RehearsalSchedule(
    int Seed, RehearsalFault Fault, TimeSpan At, ValueList<string> Nodes, string Resource, string Action, string Device,
    TimeSpan Gap, TimeSpan Length)
{
    private static readonly RehearsalFault[] s_kinds = Enum.GetValues<RehearsalFault>();

    /// <summary>Returns the fault kinds that apply to a configuration. For example, fence device faults need a fence
    /// device.</summary>
    public static ValueList<RehearsalFault> KindsFor(RehearsalSubject subject) => s_kinds.Where(kind => kind switch
    {
        RehearsalFault.LoseTwo or RehearsalFault.Split => subject.Hosts.Count > 1,
        RehearsalFault.SlowFencing => !subject.Devices.IsEmpty,
        RehearsalFault.FencingDeviceDead => !subject.Devices.IsEmpty,
        RehearsalFault.AgentHangs or RehearsalFault.ResourceDies => !subject.Resources.IsEmpty,
        _ => true,
    }).ToValueList();

    /// <summary>Returns the lowest seeds that have one of the given kinds, in ascending order.</summary>
    public static IEnumerable<int> Seeds(ValueList<RehearsalFault> kinds, int count) =>
        Enumerable.Range(0, int.MaxValue).Where(seed => kinds.Contains(KindOf(seed))).Take(count);

    /// <summary>Returns the kind of fault that a seed simulates.</summary>
    public static RehearsalFault KindOf(int seed) => s_kinds[seed % s_kinds.Length];

    /// <summary>Returns the schedule of a seed.</summary>
    public static RehearsalSchedule Of(RehearsalSubject subject, int seed)
    {
        var random = new SeedStreams(seed).Of("rehearsal");
        TimeSpan Some(double min, double max) =>
            TimeSpan.FromSeconds(min + ((max - min) * random.NextDouble()));
        var kind = KindOf(seed);
        var order = subject.Hosts.ToArray();
        random.Shuffle(order);
        var resource = subject.Resources.IsEmpty ? null : subject.Resources[random.Next(subject.Resources.Count)];
        var device = subject.Devices.IsEmpty ? "" : subject.Devices[random.Next(subject.Devices.Count)].Id;
        var action = random.Next(3) switch { 0 => "start", 1 => "monitor", _ => "stop" };
        var sideSize = 1 + random.Next(Math.Max(1, order.Length - 1));
        var at = Some(0, 10);
        var gap = Some(0, 40);
        var length = random.Next(2) == 0 ? TimeSpan.Zero : Some(60, 120);
        return kind switch
        {
            RehearsalFault.LoseTwo => Make(order[..Math.Min(2, order.Length)], gap: gap),
            RehearsalFault.Split => Make(order[..Math.Min(sideSize, order.Length)], length: Some(20, 90)),
            RehearsalFault.FencingDeviceDead => Make(order, device: device, gap: Some(1, 5)),
            RehearsalFault.SlowFencing => Make(order[..1]),
            RehearsalFault.AgentHangs => Make([], resource?.Id, action, length: length),
            RehearsalFault.ResourceDies => Make([], resource?.Id),
            RehearsalFault.RollingRestart => Make([.. subject.Hosts], length: Some(20, 60)),
            RehearsalFault.ProgramDies => Make(order[..1], length: Some(0.5, 5)),
            _ => Make(order[..1], length: length),
        };

        RehearsalSchedule Make(
            string[] nodes, string? about = null, string what = "", string device = "", TimeSpan gap = default,
            TimeSpan length = default) =>
            new(seed, kind, at, nodes.ToValueList(), about ?? "", what, device, gap, length);
    }

    /// <summary>Returns a kind's name as used in commands and reports, such as "lose-node".</summary>
    public static string NameOf(RehearsalFault fault) => string.Concat(fault.ToString().Select((letter, index) =>
        char.IsUpper(letter) && index > 0 ? $"-{char.ToLowerInvariant(letter)}" : $"{char.ToLowerInvariant(letter)}"));

    /// <summary>Describes the fault as a sentence without a final period.</summary>
    public string Describe() => Fault switch
    {
        RehearsalFault.LoseNode when Length > TimeSpan.Zero =>
            $"{Nodes[0]} loses all power for {Length.TotalSeconds:0} s",
        RehearsalFault.LoseNode => $"{Nodes[0]} loses all power",
        RehearsalFault.LoseTwo when Gap.TotalSeconds < 0.5 => $"{Nodes[0]} and {Nodes[^1]} lose all power at almost the same time",
        RehearsalFault.LoseTwo => $"{Nodes[0]} loses all power, and {Gap.TotalSeconds:0} s later so does {Nodes[^1]}",
        RehearsalFault.Split => $"a network partition separates {string.Join(", ", Nodes)} from the other nodes for {Length.TotalSeconds:0} s",
        RehearsalFault.SlowFencing => $"{Nodes[0]} crashes, and fencing takes almost its full timeout",
        RehearsalFault.FencingDeviceDead => $"fence device {Device} stops responding, and then one of its target nodes crashes",
        RehearsalFault.AgentHangs => $"the {Action} operation of {Resource} hangs"
            + (Length > TimeSpan.Zero ? $" for {Length.TotalSeconds:0} s" : "")
            + (Action == "monitor" ? "" : " after the resource has failed"),
        RehearsalFault.ResourceDies => $"{Resource} crashes",
        RehearsalFault.RollingRestart => "each node in turn is put in standby, rebooted and taken out of standby",
        RehearsalFault.NodeCrashes => $"{Nodes[0]} crashes",
        _ => $"the ha daemon on {Nodes[0]} crashes and restarts",
    };
}
