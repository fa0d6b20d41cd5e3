using System.Text.Json;
using System.Text.Json.Serialization;
using Ha.InformationBase.Model;
using Ha.InformationBase.Records;

namespace Ha.Databases.Settings;

/// <summary>The resource parameters that a running server cannot take.</summary>
/// <param name="AfterStop">Those that identify a server, or that all servers must agree on. They take effect once an
/// administrator has stopped the database.</param>
/// <param name="AtStart">Those that each server takes at its next start, and gives up if it then fails.</param>
/// <param name="AfterLogin">Those that replace a replica's connection. Each node takes them once another server has
/// accepted a login with them.</param>
public sealed record ParameterTiming(
    ValueList<string> AfterStop, ValueList<string> AtStart, ValueList<string> AfterLogin = default);

/// <summary>A changed parameter that a node's server does not run with yet. It is a stored format.</summary>
/// <param name="Wanted">The configured value; empty if the parameter is not set.</param>
/// <param name="Used">The value with which the server last started.</param>
/// <param name="Rejection">Why the wanted value has failed; empty if it has not.</param>
public sealed record PendingParameter(string Node, string Name, string Wanted, string Used, string Rejection = "")
{
    /// <summary>Parses the cluster option <see cref="DatabaseNames.Parameters"/>.</summary>
    public static List<PendingParameter> Parse(string? text) =>
        string.IsNullOrEmpty(text) ? [] : JsonRecords.Parse(text, ParameterJson.Default.ListPendingParameter) ?? [];

    /// <summary>Returns the value of that option.</summary>
    public static string TextOf(IEnumerable<PendingParameter> all) => all.ToList() is [_, ..] list
        ? JsonSerializer.Serialize(list, ParameterJson.Default.ListPendingParameter) : "";
}

/// <summary>Decides which values a server runs with after a parameter has changed, so that no change restarts all
/// servers or leaves one unable to start.</summary>
public static class ParameterRules
{
    /// <summary>Returns the entries that apply to a node with the given configuration. A node that missed a change
    /// keeps the other nodes' value if it must be the same everywhere, or if their new login has failed.</summary>
    public static List<PendingParameter> Of(
        ParameterTiming timing, List<PendingParameter> all, string node, ValueMap<string> wanted) =>
    [
        .. all.Where(one => one.Wanted == ValueOf(wanted, one.Name))
            .Where(one => one.Node == node || timing.AfterStop.Contains(one.Name)
                || (timing.AfterLogin.Contains(one.Name) && one.Rejection.Length > 0))
            .OrderBy(one => one.Node != node).DistinctBy(one => one.Name),
    ];

    /// <summary>Returns the parameters with which the agent runs and starts the server.</summary>
    public static ValueMap<string> InEffect(
        ParameterTiming timing, List<PendingParameter> own, ValueMap<string> wanted) =>
        own.Where(one => !timing.AtStart.Contains(one.Name) || one.Rejection.Length > 0)
            .Aggregate(wanted, (values, one) => values.SetItem(one.Name, one.Used));

    /// <summary>Returns a node's entries after a change of the configuration.</summary>
    /// <param name="own">Its entries before the change.</param>
    /// <param name="before">The parameters before the change.</param>
    /// <param name="isSame">True if two sets of parameters mean the same, as with a default that is written
    /// out.</param>
    public static IEnumerable<PendingParameter> AfterChange(
        ParameterTiming timing, List<PendingParameter> own, string node, ValueMap<string> before,
        ValueMap<string> wanted, Func<ValueMap<string>, ValueMap<string>, bool> isSame)
    {
        foreach (var name in timing.AfterStop.Concat(timing.AtStart).Concat(timing.AfterLogin))
        {
            var (earlier, value) = (own.Find(one => one.Name == name), ValueOf(wanted, name));
            var used = earlier?.Used ?? ValueOf(before, name);
            if (used != value && !isSame(wanted, wanted.SetItem(name, used)))
            {
                yield return new(node, name, value, used, earlier?.Wanted == value ? earlier.Rejection : "");
            }
        }
    }

    /// <summary>Returns why the server needs a restart, or empty.</summary>
    public static string RestartReason(ParameterTiming timing, List<PendingParameter> own, string resource)
    {
        if (own.Find(one => timing.AfterStop.Contains(one.Name)) is { } held)
        {
            return $"the new value of the parameter {held.Name} takes effect only after 'ha stop {resource}' and 'ha start {resource}'";
        }

        return own.Find(one => timing.AtStart.Contains(one.Name)) is { } first
            ? $"the parameter {first.Name} was changed after the server started" : "";
    }

    /// <summary>Returns a warning if the server has returned to an earlier value, otherwise empty.</summary>
    public static string Warning(ParameterTiming timing, List<PendingParameter> own, string resource)
    {
        var rejected = own.FindAll(one => one.Rejection.Length > 0);
        if (rejected.Find(one => timing.AfterLogin.Contains(one.Name)) is { } login)
        {
            return $"the new value of the parameter {login.Name} is not in effect, because {login.Rejection}";
        }

        return rejected is not [var first, ..] ? ""
            : $"the new value of the parameter {string.Join(" or ", rejected.Select(one => one.Name))} is not in effect, because the server cannot start with it ({first.Rejection}). "
                + $"Correct the value, or correct this host and run 'ha db restart {resource}'";
    }

    /// <summary>Returns the node on which to try a new login: the primary, or for the primary a replica.</summary>
    public static string? LoginTarget(ClusterView cluster) => cluster.IsLastPrimary
        ? cluster.Replicas.FirstOrDefault(node => node != cluster.Self) : cluster.Record?.Primary;

    private static string ValueOf(ValueMap<string> values, string name) => values.GetValueOrDefault(name) ?? "";
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(List<PendingParameter>))]
internal sealed partial class ParameterJson : JsonSerializerContext;
