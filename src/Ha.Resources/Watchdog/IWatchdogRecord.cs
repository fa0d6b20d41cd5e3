namespace Ha.Resources.Watchdog;

/// <summary>Persists the watchdog fencing state across daemon restarts within one boot. The state shows that other
/// nodes rely on this node's watchdog, and when a majority last confirmed contact with this node. A restarted daemon
/// needs it to meet the reset deadline that the other nodes expect, even before it has rejoined the cluster.</summary>
public interface IWatchdogRecord
{
    /// <summary>Returns the state that a previous daemon process saved, or null if there is none.</summary>
    SavedWatchdogState? Read();

    /// <summary>Saves the state.</summary>
    /// <param name="state">The state, or null if other nodes no longer rely on this node's watchdog.</param>
    /// <returns>False if it could not be saved. The node must then not offer watchdog fencing.</returns>
    bool Write(SavedWatchdogState? state);
}

/// <summary>The watchdog fencing state that is saved for the next daemon process.</summary>
/// <param name="Promise">The reset deadline, measured from the last confirmed contact. After it, other nodes may assume
/// that this node has reset itself.</param>
/// <param name="SinceContact">The time since a majority last confirmed contact with this node.</param>
public sealed record SavedWatchdogState(TimeSpan Promise, TimeSpan SinceContact);
