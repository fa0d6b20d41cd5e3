using Ha.Actors.Replication;
using Ha.InformationBase.Model;
using Ha.Policy.Live;

namespace Ha.Daemon.Events;

/// <summary>Restores the transient attributes that agents set on this node, after a restart of the daemon or a
/// loss of quorum.</summary>
/// <remarks>The node report then deletes all transient attributes, but resources may have kept running, and many
/// agents set an attribute only when they start. The names are kept in a file under /run, so nothing is restored after
/// a reboot. The daemon and its built-in agents publish their own attributes again. The order of removed resources
/// (<see cref="FormerOrders"/>) is restored too.</remarks>
internal sealed class InheritedAttributes
{
    private const int MaxNames = 10_000;
    private const int MaxAttempts = 30;

    private readonly StateFile<List<string>> _file;
    private readonly string _incarnation;
    private readonly HashSet<string> _names;
    private HashSet<string> _inherited;
    private string? _reported;

    public InheritedAttributes(string directory, string incarnation, Action<string> warn)
    {
        _file = new(
            Path.Combine(directory, "attributes.json"), LocalJson.Default.ListString, warn,
            "list of the transient node attributes that resource agents have set (ha uses the list to set them again after a daemon restart)");
        _incarnation = incarnation;
        _inherited = [.. _file.Load()];
        _names = [.. _inherited];
    }

    /// <summary>Records new attribute names, and returns the changes to propose once this daemon has joined.</summary>
    /// <param name="before">The CIB before the changes.</param>
    /// <param name="self">This node's name.</param>
    /// <param name="changes">The committed changes.</param>
    public List<CibChange.SetAttribute> OnCommitted(Cib before, string self, ValueList<CommittedChange> changes)
    {
        var (count, restored) = (_names.Count, new List<CibChange.SetAttribute>());
        foreach (var change in changes.Where(one => one.Refusal.Length == 0).Select(one => one.Change))
        {
            if (change is CibChange.SetAttribute { IsPermanent: false } set && set.Node == self
                && (set.Reason == CibChange.AgentReason || set.Name == FormerOrders.Attribute)
                && _names.Count < MaxNames)
            {
                _names.Add(set.Name);
            }
            else if (change is CibChange.ReportNode report
                && report.Incarnation.StartsWith($"{_incarnation}.", StringComparison.Ordinal))
            {
                var isAfterLocalStops = _reported is not null && _reported != report.Incarnation;
                _reported = report.Incarnation;
                restored.AddRange((before.Status.Find(self)?.Attributes ?? []).SelectMany(one => one.Values)
                    .Where(pair => (isAfterLocalStops ? _names : _inherited).Contains(pair.Name))
                    .Select(pair => new CibChange.SetAttribute(
                        self, pair.Name, pair.Value, IsPermanent: false, CibChange.AgentReason)));
                _inherited = [];
            }
        }

        if (_names.Count > count)
        {
            _file.Save(() => [.. _names]);
        }

        return restored;
    }

    /// <summary>Proposes one of those changes until it is committed or an agent has set the attribute again. Logs a
    /// warning if neither happens.</summary>
    /// <param name="change">The change.</param>
    /// <param name="propose">Proposes a change.</param>
    /// <param name="cib">Returns the committed state.</param>
    /// <param name="pause">Waits between two attempts.</param>
    /// <param name="warn">Logs a warning.</param>
    public static async Task Restore(
        CibChange.SetAttribute change, Func<CibChange, Task<ChangeOutcome>> propose, Func<Cib> cib, Func<Task> pause,
        Action<string> warn)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await propose(change) is ChangeOutcome.Ok)
            {
                return;
            }

            await pause();
            if (cib().Status.Find(change.Node)?.Attributes.FindFirst(change.Name) is not null)
            {
                return;
            }
        }

        warn($"The node attribute {change.Name} could not be restored after this node rejoined, because the cluster did not confirm the change. It stays unset until a resource agent sets it again. Check 'ha status'.");
    }
}
