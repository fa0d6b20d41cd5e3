using System.Globalization;
using Ha.Resources.Agents;
using Ha.Resources.Database;

namespace Ha.Mariadb;

/// <summary>Makes the local server a replica of the current primary, keeps it replicating, and publishes whether it
/// acknowledges commits.</summary>
internal sealed class MariadbFollower(MariadbScene scene)
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(5);

    // How long a former primary delays its restart, to give a replica time to be promoted instead.
    private static readonly TimeSpan s_heirPatience = TimeSpan.FromSeconds(5);

    // The server process is found by its working directory. On a busy host, a new process can take seconds to change
    // into the data directory.
    private static readonly TimeSpan s_appearTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(5);

    // A replication failure that lasts this long is not expected to clear by itself.
    private static readonly TimeSpan s_astrayAfter = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_applyTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_endTimeout = TimeSpan.FromSeconds(30);

    private long _begunAt;
    private long _failedAt;
    private long _wellAt;
    private bool _isAstray;
    private bool _wasStarted;
    private string _whyAstray = "";
    private string _trouble = "";
    private string _followed = "";
    private long? _silentUnder;
    private bool _isFollowing;
    private WalPosition _covered;
    private WalPosition _wanted;

    /// <summary>Resets the join state, after a start or a demotion.</summary>
    public void Begin() => (_begunAt, _wellAt, _failedAt, _isAstray, _wasStarted, _followed) =
        (scene.Time.GetTimestamp(), scene.Time.GetTimestamp(), 0, false, false, "");

    /// <summary>The reason why the server cannot replicate, or a warning such as a nearly full disk. Empty if there is
    /// no problem.</summary>
    public string Trouble => _trouble.Length > 0 ? _trouble : scene.Folder.Space();

    /// <summary>True if another node was promoted and the server does not replicate from it yet.</summary>
    public bool IsBehindTheTimes => scene.Facts.Record is { } record && record.Primary != scene.Facts.Cluster.Self
        && !scene.IsPromised && _followed.Length > 0 && _followed != NameOf(record);

    /// <summary>Returns the next step for joining the cluster, without performing it.</summary>
    public MariadbJoinStep Plan()
    {
        var (record, mark) = (scene.Facts.Record, scene.Folder.Mark);
        return MariadbJoinMachine.Next(new MariadbJoinView(
            scene.Facts.Cluster.Self, record, scene.Folder.Kind, mark?.Identity ?? 0,
            IsPrimaryUp: record is not null && scene.Facts.PrimaryAt(record.Primary) is not null, _isAstray,
            scene.Facts.HasHeirs && scene.Time.GetElapsedTime(_begunAt) < s_heirPatience));
    }

    /// <summary>Runs one reconcile pass for a server that is not running: starts it, or first copies the primary's
    /// data.</summary>
    /// <returns>An error message, or empty on success.</returns>
    public async Task<string> Step(CancellationToken cancel)
    {
        if (_failedAt != 0 && scene.Time.GetElapsedTime(_failedAt) < s_retryInterval)
        {
            return _trouble;
        }

        var step = _wasStarted && GivesUpItsLog() ? MariadbJoinStep.Wait : Plan();
        _wasStarted = step == MariadbJoinStep.StartToFollow;
        _trouble = step switch
        {
            MariadbJoinStep.StartWhole => await Start(isWhole: true, cancel),
            MariadbJoinStep.StartToFollow => await Start(isWhole: false, cancel),
            MariadbJoinStep.Clone => await Clone(cancel),
            MariadbJoinStep.Wait => "waits for a primary",
            _ => Refusal,
        };
        _failedAt = _trouble.Length > 0 && step != MariadbJoinStep.Wait ? scene.Time.GetTimestamp() : 0;
        return _trouble;
    }

    /// <summary>Runs one reconcile pass for a running replica.</summary>
    /// <returns>True if the server was stopped because it cannot replicate with its current data.</returns>
    public async Task<bool> Follow(MariadbLook look, CancellationToken cancel)
    {
        var (record, mark) = (scene.Facts.Record, scene.Folder.Mark);
        if (mark?.Run == DataMark.Copy)
        {
            await BeginCopy(mark, cancel);
            return false;
        }

        if (record is null || record.Primary == scene.Facts.Cluster.Self || scene.IsPromised)
        {
            _wellAt = scene.Time.GetTimestamp();
            return false;
        }

        var step = Plan();
        if (step is MariadbJoinStep.Refuse or MariadbJoinStep.Clone or MariadbJoinStep.Wait)
        {
            _trouble = step == MariadbJoinStep.Refuse ? Refusal : "waits for a primary, to have a copy of its data";
            return step == MariadbJoinStep.Clone && await GiveUp(_isAstray ? _whyAstray : "its data is none of this cluster's");
        }

        if (_followed != NameOf(record))
        {
            var host = scene.Facts.Cluster.AddressOf(record.Primary);
            if (_followed.Length > 0 || look.Source is not { IsWell: true } || look.Source.Host != host
                || mark!.Era != record.Reached.Timeline || mark.Run != scene.Run)
            {
                return await Turn(record, mark!, look, cancel);
            }

            // The daemon was restarted, and the server kept replicating from the right primary meanwhile.
            _followed = NameOf(record);
            _silentUnder = look.MayAcknowledge ? null : record.Serial;
        }

        return await Keep(record, mark!, look, cancel);
    }

    /// <summary>Checks whether the server exited at startup because it could not truncate its binlog. MariaDB fails
    /// this way when a non-transactional statement follows the unacknowledged transactions that it must
    /// remove.</summary>
    /// <returns>True if that is the cause, in which case the data is marked to be replaced by a fresh copy.</returns>
    public bool GivesUpItsLog()
    {
        if (Plan() != MariadbJoinStep.StartToFollow
            || !scene.Folder.LastWords().Contains("Cannot truncate the binary log", StringComparison.Ordinal))
        {
            return false;
        }

        _isAstray = true;
        _trouble = _whyAstray = "it cannot take back what it never acknowledged";
        scene.Log($"cannot follow the primary with its data: {_whyAstray}");
        return true;
    }

    /// <summary>Publishes that this node acknowledges no commits, because its server is not running or is about to be
    /// stopped.</summary>
    public async Task SaySilent(CancellationToken cancel)
    {
        if (scene.Facts.Record is { } record && record.Primary != scene.Facts.Cluster.Self)
        {
            _isFollowing = false;
            _silentUnder = record.Voters.Contains(scene.Facts.Cluster.Self) ? record.Serial : _silentUnder ?? 0;
            await Speak(cancel);
        }
    }

    private string Refusal => "its data is another database's than the cluster's; "
        + $"keep what you need of it, then empty {scene.Settings.Data}: it is copied";

    private static string NameOf(SyncRecord record) =>
        string.Create(CultureInfo.InvariantCulture, $"{record.Primary} {record.Reached.Timeline}");

    private async Task<string> Start(bool isWhole, CancellationToken cancel)
    {
        if (await scene.Programs.Missing(cancel) is { Length: > 0 } missing)
        {
            return missing;
        }

        scene.Forget();
        await scene.Programs.Dialect.CopyFor(scene).ClearUp(cancel);
        var era = scene.Facts.Record?.Reached.Timeline ?? 0;
        var error = await scene.Programs.Start(isWhole, era, cancel);
        var began = scene.Time.GetTimestamp();
        while (error.Length == 0 && !scene.Process.Find())
        {
            if (scene.Time.GetElapsedTime(began) > s_appearTimeout)
            {
                return $"the server ended as it started: {scene.Folder.LastWords()}";
            }

            await Task.Delay(s_pollInterval, scene.Time, CancellationToken.None);
        }

        (_followed, _silentUnder, _isFollowing) = ("", scene.Facts.Record?.Serial ?? 0, false);
        _wanted = scene.IsComplete ? _wanted : ReplicaWord.Nowhere;
        return error;
    }

    private async Task<string> Clone(CancellationToken cancel)
    {
        if (!scene.Settings.IsCloned && scene.Folder.Kind == DataKind.Marked)
        {
            return $"its data cannot follow the primary; empty {scene.Settings.Data} to have it copied (rejoin = none)";
        }

        await SaySilent(cancel);
        var record = scene.Facts.Record!;
        scene.Log($"takes a fresh copy of {record.Primary}");
        var error = await TakeCopy(record, cancel);
        if (error.Length > 0)
        {
            scene.Log(error);
            return error;
        }

        (_isAstray, _whyAstray) = (false, "");
        return await Start(isWhole: false, cancel);
    }

    // Takes a fresh copy of the primary and replaces the local data with it.
    private async Task<string> TakeCopy(SyncRecord record, CancellationToken cancel)
    {
        var programs = scene.Programs;
        var missing = await programs.Missing(cancel);
        missing = missing.Length > 0 ? missing
            : programs.Dialect.CopyRefusal(await programs.Configured(cancel));
        if (missing.Length > 0)
        {
            return missing;
        }

        try
        {
            DataMark? mark = null;
            if (!scene.Folder.HasCopy)
            {
                scene.Account.MakeFolder(scene.Settings.Data, (UnixFileMode)0b111_000_000);
                var (position, error) = await programs.Dialect.CopyFor(scene)
                    .Fetch(record, scene.Folder.BeginCopy(), cancel);
                if (error.Length > 0)
                {
                    return error;
                }

                // The copy belongs to this era (promotion number) only if no other promotion happened while it was
                // being taken.
                var era = scene.Facts.Record is { } now && NameOf(now) == NameOf(record) ? record.Reached.Timeline : 0;
                mark = new DataMark(record.SystemId, era, DataMark.Copy, position);
            }

            await scene.Account.As(() => scene.Folder.PutInPlace(mark));
            return "";
        }
        catch (Exception e) when (MariadbCopy.IsExpected(e))
        {
            return SafeText.Of($"no copy of {record.Primary}: {e.Message}");
        }
    }

    // Starts the binlog of a fresh copy at the position that the primary had when it was copied.
    private async Task BeginCopy(DataMark mark, CancellationToken cancel)
    {
        _trouble = await scene.Do(sql => sql.BeginCopy(mark.Gtid), cancel);
        if (_trouble.Length == 0)
        {
            scene.Folder.Write(mark with { Run = DataMark.Rest });
        }
    }

    // Points the server at a new primary, after it has applied everything that it received from the previous one.
    private async Task<bool> Turn(SyncRecord record, DataMark mark, MariadbLook look, CancellationToken cancel)
    {
        var (era, self) = (record.Reached.Timeline, scene.Facts.Cluster.Self);
        var own = new WalPosition(mark.Era, look.Number);
        var isBeginning = VoterMachine.IsBeginning(record, own);
        if (!isBeginning && mark.Era >= era - 1)
        {
            _isAstray = true;
            return await GiveUp($"it has transactions up to {look.Number} that {record.Primary}, promoted at {record.Reached.Lsn}, never had");
        }

        if (look.Sets is { } sets)
        {
            if (scene.Lineage.Of(record) is not { } lineage)
            {
                return false;
            }

            if (LineageChecks.Foreign(sets, lineage) is { IsEmpty: false } foreign)
            {
                return await Leave($"it has transactions that {record.Primary} never had: {foreign.Text}", cancel);
            }

            scene.Folder.Write(lineage);
        }

        _trouble = await scene.StopReceiving(cancel);
        if (_trouble.Length == 0 && look.Source?.Applying == "Yes")
        {
            _trouble = await scene.Apply(s_applyTimeout, cancel);
        }

        if (_trouble.Length > 0)
        {
            return false;
        }

        // Repointing discards transactions that were received but cannot be applied. The primary still has them.
        var isComplete = scene.IsComplete && (mark.Run == DataMark.Rest || look.Source is { Applying: "Yes" });
        var mayAcknowledge = isBeginning && VoterMachine.MayAcknowledge(record, self, isComplete, _silentUnder);
        _silentUnder = mayAcknowledge ? null : record.Serial;
        if (!mayAcknowledge)
        {
            _wanted = NextPoint(record);
        }

        _isFollowing = true;
        await Speak(cancel);
        scene.Folder.Write(new DataMark(mark.Identity, isBeginning ? era : mark.Era, isComplete ? scene.Run : "", ""));
        _trouble = await scene.StopApplying(cancel);
        _trouble = _trouble.Length > 0 ? _trouble : await scene.Do(
            sql => $"{sql.Follow(scene.Settings, scene.Facts.Cluster.AddressOf(record.Primary), look)}; set global {sql.Waiting} = 0; "
            + $"set global server_id = {MariadbPrograms.ReplicaIdOf(self, era)}; "
            + $"set global {sql.Acknowledging} = {(mayAcknowledge ? 1 : 0)}; start {sql.Replica}", cancel);
        if (_trouble.Length == 0)
        {
            scene.Log($"follows {record.Primary}{(mayAcknowledge ? "" : ", and acknowledges nothing yet")}");
            (_followed, _wellAt) = (NameOf(record), scene.Time.GetTimestamp());
        }

        return false;
    }

    // Stops replication explicitly. MySQL would otherwise keep replicating and acknowledging commits, although its
    // diverged data makes it ineligible for promotion.
    private async Task<bool> Leave(string why, CancellationToken cancel)
    {
        _trouble = await scene.StopReceiving(cancel);
        if (_trouble.Length > 0)
        {
            return false;
        }

        _isAstray = true;
        await SaySilent(cancel);
        return await GiveUp(why);
    }

    private Task<string> Acknowledge(bool isOn, CancellationToken cancel) => scene.Do(
        sql => $"stop {sql.Replica} io_thread; set global {sql.Acknowledging} = {(isOn ? 1 : 0)}; start {sql.Replica} io_thread", cancel);

    private async Task<bool> Keep(SyncRecord record, DataMark mark, MariadbLook look, CancellationToken cancel)
    {
        if (scene.Lineage.Of(record) is { } lineage)
        {
            scene.Folder.Write(lineage);
        }

        if (scene.Lineage.Errant(look) is { Length: > 0 } errant)
        {
            return await Leave(errant, cancel);
        }

        _isFollowing = look.Source is { IsWell: true };
        if (!_isFollowing)
        {
            return await Judge(record, mark, look, cancel);
        }

        (_wellAt, _trouble) = (scene.Time.GetTimestamp(), "");
        if (PointOf(scene.Facts, record) is { } point && look.Number >= point.Number)
        {
            _covered = point.Name;
        }

        if (_covered >= _wanted && (mark.Run != scene.Run || mark.Era != record.Reached.Timeline))
        {
            // The replica has reached the sync point that it requested, so it again has every row that it acknowledged
            // before its server exited.
            scene.Folder.Write(mark with { Run = scene.Run, Era = record.Reached.Timeline });
        }

        var isVoter = record.Voters.Contains(scene.Facts.Cluster.Self);
        if (!look.MayAcknowledge && _silentUnder is not null
            && VoterMachine.MayAcknowledge(record, scene.Facts.Cluster.Self, scene.IsComplete, _silentUnder))
        {
            // Publish the change before enabling acknowledgments. The SQL thread must keep running while the I/O thread
            // restarts, or the server would discard its relay log.
            _silentUnder = null;
            await Speak(cancel);
            _trouble = await Acknowledge(isOn: true, cancel);
            return false;
        }

        if (look.MayAcknowledge && !isVoter)
        {
            _trouble = await Acknowledge(isOn: false, cancel);
        }
        else if (!look.MayAcknowledge)
        {
            _silentUnder = isVoter ? record.Serial : _silentUnder ?? record.Serial;
        }

        await Speak(cancel);
        return false;
    }

    // Handles a replica that is not replicating. The cause may be transient, may need an administrator, or may be data
    // that has diverged from the primary.
    private async Task<bool> Judge(
        SyncRecord record, DataMark mark, MariadbLook look, CancellationToken cancel)
    {
        await Speak(cancel);
        var isUp = scene.Facts.PrimaryAt(record.Primary) is not null
            && scene.Facts.Cluster.Members.Contains(record.Primary);
        if (!isUp || scene.Folder.Space().Length > 0)
        {
            // Do not discard the data: if the primary is lost, it may be the only remaining copy.
            _wellAt = scene.Time.GetTimestamp();
            return false;
        }

        if (look.Source is not { } source)
        {
            return await Turn(record, mark, look, cancel);
        }

        var (cannotReceive, cannotApply) = (source.HasNoPosition, source.ApplyError.Number != 0);
        _trouble = cannotApply ? $"cannot apply what {record.Primary} has: {source.ApplyError.Text}"
            : source.ReceiveError.Number != 0 ? $"does not receive from {record.Primary}: {source.ReceiveError.Text}" : _trouble;
        if (scene.Time.GetElapsedTime(_wellAt) < s_astrayAfter)
        {
            return false;
        }

        if (!cannotReceive && !cannotApply)
        {
            // There is no fatal error, so replication was stopped manually or ran out of connection retries. Restart
            // it.
            _wellAt = scene.Time.GetTimestamp();
            return (source.Receiving == "No" || source.Applying == "No")
                && await Turn(record, mark, look, cancel);
        }

        _isAstray = true;
        return await GiveUp(_trouble);
    }

    private async Task<bool> GiveUp(string why)
    {
        if (why != _whyAstray)
        {
            scene.Log($"cannot follow the primary with its data: {why}");
        }

        _trouble = _whyAstray = why;
        if (!scene.Settings.IsCloned)
        {
            _trouble = $"{why}; empty {scene.Settings.Data} to have it copied (rejoin = none)";
            return false;
        }

        if (scene.Facts.Record is not { } record || scene.Facts.PrimaryAt(record.Primary) is null)
        {
            return false;
        }

        await scene.End(isClean: false, s_endTimeout);
        await SaySilent(CancellationToken.None);
        return true;
    }

    private Task<string> Speak(CancellationToken cancel) =>
        scene.Facts.Say(ReplicaWord.Name, new ReplicaWord(_silentUnder, _isFollowing, _covered, _wanted).Text, cancel);

    // Returns a sync point that the primary will create only after this request. The next number is skipped because the
    // primary may be creating that point already.
    private WalPosition NextPoint(SyncRecord record) =>
        new(record.Reached.Timeline, (PointOf(scene.Facts, record)?.Name.Lsn ?? 0) + 2);

    private static (WalPosition Name, ulong Number)? PointOf(InstanceFacts facts, SyncRecord record) =>
        facts.Said(record.Primary, ReplicaWord.PointName)?.Split(' ') is [var name, var numberText]
            && WalPosition.TryParse(name, out var point) && point.Timeline == record.Reached.Timeline
            && ulong.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? (point, number) : null;
}
