namespace Ha.Cli.Commands.Takeover;

/// <summary>Pacemaker or HaCluster on this host. Each method can be repeated, and throws an <see cref="IOException"/>
/// with a message for the user if it fails.</summary>
internal interface IClusterManager
{
    Task<ManagerState> State();

    Task<bool> IsEnabled();

    /// <summary>Freezes the whole cluster, waits until it is idle, and only then reads its state.</summary>
    Task<Snapshot> Freeze();

    /// <summary>Stops the manager, and keeps it from starting at boot. Its resources keep running. Fails if the
    /// snapshot is its own and out of date.</summary>
    Task Stop(Snapshot? snapshot);

    /// <summary>Moves the stopped manager's old state aside, and prepares it for the other manager's.</summary>
    Task Prepare(Snapshot snapshot);

    /// <summary>Starts the manager, and waits until all nodes have joined it.</summary>
    Task Start(Snapshot? snapshot, bool isEnabled);

    /// <summary>Gives the whole cluster what it lacks of the snapshot.</summary>
    Task Load(Snapshot snapshot);

    /// <summary>Waits for the probes. Returns their result, and what the manager would do after the freeze.</summary>
    Task<(IReadOnlyList<string> Placement, IReadOnlyList<string> Actions)> Observe();

    /// <summary>Ends the freeze of the whole cluster.</summary>
    Task Resume(bool staysPaused);
}
