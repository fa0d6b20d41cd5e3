using Ha.Actors.Replication;
using Ha.InformationBase.Model;

namespace Ha.Node.Events;

/// <summary>Restores the transient attributes that agents set on this node, after a restart of the daemon.</summary>
/// <remarks>A new daemon's node report deletes all transient attributes, but its resources keep running, and many
/// agents set an attribute only when they start. The names are kept in a file under /run, so nothing is restored after
/// a reboot. The daemon and its built-in agents publish their own attributes again.</remarks>
internal sealed class InheritedAttributes
{
    /// <summary>The reason of the changes that <c>crm_attribute</c> and <c>attrd_updater</c> propose.</summary>
    public const string Reason = "an agent";

    private const int MaxNames = 10_000;

    private readonly StateFile<List<string>> _file;
    private readonly string _incarnation;
    private readonly HashSet<string> _names;
    private HashSet<string> _inherited;

    public InheritedAttributes(string directory, string incarnation, Action<string> warn)
    {
        _file = new(Path.Combine(directory, "attributes.json"), LocalJson.Default.ListString, warn);
        _incarnation = incarnation;
        _inherited = [.. _file.Load()];
        _names = [.. _inherited];
    }

    /// <summary>Records new attribute names, and returns the changes to propose once this daemon has joined.</summary>
    /// <param name="before">The CIB before the changes.</param>
    /// <param name="self">This node's name.</param>
    /// <param name="changes">The committed changes.</param>
    public List<CibChange> OnCommitted(Cib before, string self, ValueList<CommittedChange> changes)
    {
        var (count, restored) = (_names.Count, new List<CibChange>());
        foreach (var change in changes.Where(one => one.Refusal.Length == 0).Select(one => one.Change))
        {
            if (change is CibChange.SetAttribute { IsPermanent: false, Reason: Reason } set && set.Node == self
                && _names.Count < MaxNames)
            {
                _names.Add(set.Name);
            }
            else if (change is CibChange.ReportNode report
                && report.Incarnation.StartsWith($"{_incarnation}.", StringComparison.Ordinal))
            {
                restored.AddRange((before.Status.Find(self)?.Attributes ?? []).SelectMany(one => one.Values)
                    .Where(pair => _inherited.Contains(pair.Name))
                    .Select(pair => new CibChange.SetAttribute(self, pair.Name, pair.Value, false, Reason)));
                _inherited = [];
            }
        }

        if (_names.Count > count)
        {
            _file.Save(() => [.. _names]);
        }

        return restored;
    }
}
