using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>A fence device that has reported a running node as powered off. Fence agents report success for a host that
/// is off already, so this device would not stop that node. The record is in the log, because the node that does the
/// fencing may be another one, may have restarted, or may have no quorum.</summary>
/// <param name="Device">The device's ID.</param>
/// <param name="Target">The node. The device may be right about other nodes.</param>
/// <param name="Outlet">A digest of the settings that chose the machine. A device that was pointed at another one has
/// given no wrong answer yet, and could not prove itself while its target is down. Empty stands for any.</param>
public sealed record WrongDevice(string Device, string Target, string Outlet = "") : OptionRecord<WrongDevice>
{
    /// <summary>True if a test has shown that it resets another node. Its answer "on" then proves nothing.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ResetsOther { get; init; }

    // A new password or timeout corrects nothing.
    private static readonly string[] s_addressParameters = ["ip", "ipaddr", "ipport", "plug", "port", "uuid", "target"];

    /// <summary>Returns the record for a device as it is configured now.</summary>
    public static WrongDevice Of(Primitive device, string target)
    {
        var parameters = device.Parameters.EffectiveValues();
        var words = s_addressParameters.Select(parameters.GetValueOrDefault)
            .Append(DeviceTargets.MappedValue(parameters, target) ?? target);
        return new(device.Id, target, JsonRecords.Digest(string.Join('\n', words)));
    }

    /// <summary>True unless the device has been pointed at another machine since.</summary>
    public bool HasSameOutlet(Configuration configuration) => Outlet.Length == 0
        || DeviceTargets.Enabled(configuration)
            .All(device => device.Id != Device || Of(device, Target).Outlet == Outlet);

    /// <summary>True if a test has shown that a device resets another node than this one.</summary>
    public static bool IsMiswired(Configuration configuration, string device, string target) =>
        AllOf(configuration).Any(one =>
            one.ResetsOther && (one.Device, one.Target) == (device, target) && one.HasSameOutlet(configuration));

    /// <summary>Returns the IDs of the devices that are wrong about a node.</summary>
    public static ValueList<string> About(Configuration configuration, string target) =>
    [
        .. AllOf(configuration).Where(one => one.Target == target && one.HasSameOutlet(configuration))
            .Select(one => one.Device),
    ];
}
