using Ha.Actors.Membership;
using Ha.Actors.Replication;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.Actors.Reports;

/// <summary>Decides what a node publishes about itself. Pure functions.</summary>
public static class ReportRules
{
    /// <summary>Returns the committed value of one of this node's transient attributes, or null.</summary>
    public static string? Published(ReplicaView view, string name) =>
        view.Cib.Status.Find(view.Self)?.Attributes.FindFirst(name)?.Value;

    /// <summary>True if this node has published an attribute.</summary>
    public static bool Has(ReplicaView view, AttributeKey key) => Published(view, key.Name) is not null;

    /// <summary>Returns the change that is due for a source, or null.</summary>
    /// <param name="observed">The last observation of each source that has had one.</param>
    public static CibChange? ChangeOf(ReportSource source, ReplicaView view, ValueMap<string?> observed) =>
        source switch
        {
            ReportSource.Known known => Pending(view, source.Name, known.ValueOf(view)),
            ReportSource.OfCoordinator record => view.IsCoordinator ? record.ChangeOf(view) : null,
            _ => observed.TryGetValue(source.Name, out var value) ? Pending(view, source.Name, value) : null,
        };

    /// <summary>Returns the change that sets a transient attribute of this node. Returns null if the attribute has that
    /// value, if the node has not joined an active epoch, or if it is a witness that may not set it.</summary>
    public static CibChange? Pending(ReplicaView view, string name, string? value)
    {
        var hasJoined = view.IsActive && view.Cib.Status.Find(view.Self) is { IsProcessUp: true, Join: "member" };
        if (!hasJoined || Published(view, name) == value)
        {
            return null;
        }

        var change = new CibChange.SetAttribute(view.Self, name, value, IsPermanent: false, "");
        return !view.IsRestricted || WitnessRules.MayPropose(view.Self, change) ? change : null;
    }
}
