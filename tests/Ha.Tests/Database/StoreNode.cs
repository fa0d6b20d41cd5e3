using Ha.Databases;
using Ha.Databases.Data;
using Ha.Databases.Promotion;
using Ha.Databases.Server;
using Ha.InformationBase.Model;

namespace Ha.Tests.Database;

/// <summary>The contents of a data directory in <see cref="StoreWorld"/>.</summary>
/// <param name="Identity">The database; 0 for an empty directory.</param>
/// <param name="Era">The number of the promotion that the data belongs to.</param>
/// <param name="Log">The IDs of the writes, in order.</param>
/// <param name="IsComplete">False if the server may have lost writes that it acknowledged.</param>
internal sealed record StoreData(ulong Identity, int Era, int[] Log, bool IsComplete = true)
{
    public static readonly StoreData Empty = new(0, 0, []);

    public WalPosition Position => new(Era, (ulong)Log.Length);

    public bool IsPrefixOf(StoreData other) => other.Log.AsSpan().StartsWith(Log);
}

/// <summary>One host of <see cref="StoreWorld"/>: a server, its disk, and the state of its agent.</summary>
internal sealed class StoreNode(string name)
{
    public string Name => name;

    public bool IsMember { get; set; } = true;

    public bool IsRunning { get; set; }

    public bool IsWritable { get; set; }

    /// <summary>The promotion whose primary the server is connected to; null if it is detached.</summary>
    public string? Source { get; set; }

    public StoreData Data { get; set; } = StoreData.Empty;

    public StoreData? Snapshot { get; set; }

    /// <summary>The branch that the data directory names; see <see cref="BranchRules"/>.</summary>
    public long? Branch { get; set; }

    public Dictionary<string, StoreData> Kept { get; } = [];

    public Divergence? Divergence { get; set; }

    /// <summary>True while something on this host breaks replication again after every copy.</summary>
    public bool IsMisconfigured { get; set; }

    public Defect Defect { get; set; }

    public bool HasRoom { get; set; } = true;

    /// <summary>True while a changed setting lets commits return without a replica.</summary>
    public bool SkipsReplicas { get; set; }

    /// <summary>The seconds that a long command has kept the server from responding, and will still do so.</summary>
    public (int Elapsed, int Left) Busy { get; set; }

    /// <summary>The copies since the last promotion or administrator's request.</summary>
    public int Copies { get; set; }

    /// <summary>The seconds that the server needs to replay what it has received.</summary>
    public int Backlog { get; set; }

    /// <summary>True while the server waits for an archive that hangs. Only a restart ends that.</summary>
    public bool WaitsForArchive { get; set; }

    /// <summary>True if its settings differ from the primary's.</summary>
    public bool IsUnready { get; set; }

    /// <summary>The refused promotions. After three, the scheduler tries another node.</summary>
    public int Refusals { get; set; }

    public bool IsReplaying => Backlog > 0 || WaitsForArchive;

    public DatabaseState State { get; set; } = new();

    public DatabaseDecision Last { get; set; } = new(DatabaseAction.Wait);

    public FinalPosition? Final { get; set; }

    public int? Score { get; set; }

    public DataReport? Report { get; set; }

    public string Request { get; set; } = "";

    public bool IsPrimary => State.Role == ServerRole.Primary && IsRunning && IsMember;

    public ServerView Observe(SyncRecord? record, bool isReplicating) => new(
        !IsRunning ? ServerPhase.Down : Busy.Left > 0 ? ServerPhase.Silent : ServerPhase.Up)
    {
        IsWritable = IsWritable,
        Identity = Data.Identity,
        NeedsFirstCopy = record is not null && Data.Identity == 0,
        Position = IsRunning ? Data.Position : null,
        IsComplete = Data.IsComplete,
        IsReplicating = isReplicating,
        IsAcknowledging = true,
        Divergence = Divergence,
        HasRoomForCopy = HasRoom && Defect != Defect.FullDisk,
        Disk = Defect == Defect.FullDisk ? new DiskUse("/data", 0) : DiskUse.Unknown,
        WriteError = Defect == Defect.FullDisk ? "a write fails" : "",
        HasUntriedSettings = Defect == Defect.BadSettings,
        Progress = (100, 100 - (ulong)Backlog),
        WhyStuck = IsRunning && WaitsForArchive ? "the archive hangs" : "",
        WhyUnready = IsUnready ? "its settings differ" : "",
        Drifts = SkipsReplicas ? [new SettingDrift("sync", "commits do not wait", CanRestore: true)] : default(ValueList<SettingDrift>),
    };
}
