using System.Globalization;
using System.Text.Json.Serialization;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Records;

/// <summary>The states of a <see cref="Procedure"/>. They are a stored format.</summary>
public static class ProcedureStates
{
    /// <summary>The states in which a daemon works on the procedure.</summary>
    public const string Running = "running", Canceling = "canceling";

    /// <summary>The final states.</summary>
    public const string Done = "done", Failed = "failed", Canceled = "canceled";
}

/// <summary>Work in several steps that the daemons carry out, such as a rolling restart. All of its progress is in this
/// record, so any daemon can continue it.</summary>
/// <param name="Kind">The name of its rules.</param>
/// <param name="Resource">The resource that it is about, or empty.</param>
/// <param name="Node">The node that it is about, or empty.</param>
/// <param name="Phase">The current step, as the kind names it.</param>
/// <param name="Id">Distinguishes procedures that had the same <see cref="Key"/>.</param>
/// <param name="State">One of <see cref="ProcedureStates"/>.</param>
/// <param name="StartedBy">The user who started it.</param>
/// <param name="Reason">That user's reason.</param>
/// <param name="StartedAt">When it was started, in Unix seconds.</param>
/// <param name="ChangedAt">When its phase or state last changed, in Unix seconds.</param>
/// <param name="TimeoutSeconds">The time limit that the user chose, or the kind's default.</param>
/// <param name="IsForced">True if the user has accepted its risks, as with --yes.</param>
/// <param name="Error">Why it has failed; empty unless it has.</param>
/// <param name="Code">The exit code of that failure.</param>
/// <param name="Values">What the kind remembers between its steps.</param>
public sealed record Procedure(
    string Kind, string Resource, string Node, string Phase, string Id = "", string State = ProcedureStates.Running,
    string StartedBy = "", string Reason = "", long StartedAt = 0, long ChangedAt = 0, long TimeoutSeconds = 0,
    bool IsForced = false, string Error = "", int Code = 0, SortedDictionary<string, string>? Values = null) : OptionRecord<Procedure>
{
    /// <summary>The phase of a procedure that waits for a time, and the value with that time.</summary>
    public const string Scheduled = "scheduled", DueAt = "at";

    /// <summary>The name by which users know it. Only one procedure at a time has a key.</summary>
    [JsonIgnore]
    public string Key => string.Join('/', new[] { Kind, Resource, Node }.Where(word => word.Length > 0));

    /// <summary>True until it has reached a final state.</summary>
    [JsonIgnore]
    public bool IsActive => State is ProcedureStates.Running or ProcedureStates.Canceling;

    /// <summary>The cluster time that it waits for, in Unix seconds; null unless it is only scheduled.</summary>
    [JsonIgnore]
    public long? StartsAt => (State, Phase) is (ProcedureStates.Running, Scheduled)
        && long.TryParse(Value(DueAt), CultureInfo.InvariantCulture, out var at) ? at : null;

    /// <summary>Returns the stored procedures, the oldest first.</summary>
    public static new ValueList<Procedure> AllOf(Configuration configuration) =>
        OptionRecord<Procedure>.AllOf(configuration)
            .OrderBy(one => one.StartedAt).ThenBy(one => one.Key, StringComparer.Ordinal).ToValueList();

    /// <summary>Returns the active procedures, except those that are only scheduled.</summary>
    public static IEnumerable<Procedure> Working(Configuration configuration) =>
        AllOf(configuration).Where(one => one is { IsActive: true, StartsAt: null });

    /// <summary>Returns the stop or dissolution of the cluster that is in progress, or null.</summary>
    public static Procedure? RunningStop(Cib cib) => AllOf(cib.Configuration).FirstOrDefault(one =>
        one.IsActive
        && one.Kind is ProcedureNames.ClusterStop or ProcedureNames.ClusterDissolve or ProcedureNames.ClusterHandBack);

    /// <summary>Returns one of the <see cref="Values"/>, or an empty string.</summary>
    public string Value(string name) => Values?.GetValueOrDefault(name) ?? "";

    /// <summary>Returns a value that is a list of names.</summary>
    public string[] Words(string name) => Value(name).Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Returns the procedure with one of its <see cref="Values"/> replaced.</summary>
    public Procedure With(string name, params IEnumerable<string> words) =>
        this with { Values = new(Values ?? [], StringComparer.Ordinal) { [name] = string.Join(' ', words) } };
}
