using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.CrmSimulate;
using Ha.Policy.Scheduling.Explain;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Replays a resource's operations on a node from oldest to newest, to determine its role and the response to
/// its failures.</summary>
internal sealed class HistoryReplay(HistoryReading reading, PolicyResource resource, PolicyNode node)
{
    private HistoryEntry? _lastFailure;

    public PolicyRun Run => reading.Run;

    public PolicyResource Resource => resource;

    public PolicyNode Node => node;

    /// <summary>The most severe failure response so far.</summary>
    public FailureResponse OnFailure { get; private set; } = FailureResponse.Ignore;

    /// <summary>Processes the next history entry.</summary>
    public void Read(HistoryEntry entry)
    {
        if (entry.Status is OperationStatus.Unknown or OperationStatus.Cancelled
            || entry.Operation is Tasks.Notify or "meta-data")
        {
            return;
        }

        var isMasked = StatusFacts.IsMaskedProbe(entry) && !HistoryOutcome.IsInBundle(resource);
        var isExpired = FailureExpiry.Check(this, entry);
        var result = Classify(entry, isMasked, isExpired);
        if (isExpired && result.WasUnexpected)
        {
            // Reschedule the recurring operation, so that the failure is reported again if it persists.
            if (entry.Interval > TimeSpan.Zero && node is { IsOnline: true, IsUnclean: false })
            {
                Run.ExpiredRecurring.Add(entry);
            }

            // In a running cluster, only expired monitor failures are skipped. After a failed start or stop the
            // resource may be active, however old the failure is.
            var canSkip = entry.Operation == Tasks.Monitor || !Run.IsLive;
            if (canSkip && (entry.Interval == TimeSpan.Zero || node is { IsOnline: true, IsUnclean: false }))
            {
                return;
            }
        }

        if (isMasked && result.WasUnexpected)
        {
            ApplySuccess(entry, 7, isMasked: true);
            RecordFailure(entry);
            Ban(entry);
            return;
        }

        switch (result.Status)
        {
            case OperationStatus.Pending:
                PendingOperations.Read(resource, node, entry, Run);
                break;
            case OperationStatus.Done:
                ApplySuccess(entry, result.ExitCode, isMasked);
                break;
            case OperationStatus.NotInstalled:
                ApplyFailure(entry, result, ResponseTo(entry) == FailureResponse.Ignore
                    ? FailureResponse.Ban
                    : ResponseTo(entry));
                Ban(entry);
                break;
            default:
                ReadFailure(entry, result);
                break;
        }
    }

    private void ReadFailure(HistoryEntry entry, ClassifiedResult result)
    {
        if (result.Status == OperationStatus.NotConnected && resource is { RemoteNode: not null, IsManaged: true })
        {
            FencingRequests.MarkFailed(resource);
        }

        var response = ResponseTo(entry);
        if (response == FailureResponse.Ignore
            || (response == FailureResponse.RestartContainer && entry.Operation == Tasks.Stop))
        {
            ApplySuccess(entry, result.Expected, isMasked: false);
            resource.HasFailureIgnored = true;
            RecordFailure(entry);
            if (response == FailureResponse.RestartContainer
                && FailureSettings.Severity(OnFailure) <= FailureSettings.Severity(FailureResponse.Restart))
            {
                OnFailure = response;
            }

            return;
        }

        ApplyFailure(entry, result, response);
        if (result.Status == OperationStatus.HardError)
        {
            Ban(entry);
        }
        else if (result.Status == OperationStatus.FatalError)
        {
            Ban(entry, isEverywhere: true);
        }
    }

    // Classifies a result by comparing the agent's exit code with the expected one.
    private ClassifiedResult Classify(HistoryEntry entry, bool isMasked, bool isExpired)
    {
        var isProbe = IsProbe(entry);
        var expected = entry.ExpectedExitCode;
        var exitCode = entry.ExitCode switch
        {
            190 when entry.Operation == Tasks.Monitor => 0,
            191 when entry.Operation == Tasks.Monitor => 8,
            var code => code,
        };
        if (exitCode != entry.ExitCode && !isExpired && (!node.IsShuttingDown || node.IsOnline))
        {
            RecordFailure(entry);
        }

        var wasUnexpected = entry.ExitCode != expected;
        if (isMasked)
        {
            return new ClassifiedResult(OperationStatus.Done, 7, expected, wasUnexpected);
        }

        if (entry.Status is not (OperationStatus.Done or OperationStatus.Error))
        {
            return new ClassifiedResult(entry.Status, exitCode, expected, wasUnexpected);
        }

        var isFailure = expected < 0 ? exitCode != 0 : exitCode != expected;
        var status = isFailure ? OperationStatus.Error : OperationStatus.Done;
        status = exitCode switch
        {
            // In a running cluster, a probe finds an instance that was demoted by hand in maintenance mode.
            0 => isProbe && (expected == 7 || Run.IsLive) ? OperationStatus.Done : status,
            7 when isProbe || exitCode == expected || !resource.IsManaged => NotRunning(),
            8 or 191 => RunningPromoted(isProbe, isExpired, exitCode == expected, status),
            9 => FailedPromoted(isExpired),
            6 => OperationStatus.FatalError,
            3 when entry.Interval > TimeSpan.Zero => OperationStatus.NotSupported,
            2 or 3 or 4 or 5 => HardError(entry, isExpired),
            7 => status,

            // Any other exit code is a failure, even if a history entry written by a simulation lists it as the
            // expected one.
            _ => OperationStatus.Error,
        };
        return new ClassifiedResult(status, exitCode, expected, wasUnexpected);
    }

    private OperationStatus NotRunning()
    {
        resource.Role = Role.Stopped;
        OnFailure = FailureResponse.Ignore;
        resource.NextRole = Role.Unknown;
        return OperationStatus.Done;
    }

    private OperationStatus RunningPromoted(bool isProbe, bool isExpired, bool isExpected, OperationStatus status)
    {
        if (!isExpired || isExpected)
        {
            resource.Role = Role.Promoted;
        }

        return isProbe ? OperationStatus.Done : status;
    }

    private OperationStatus FailedPromoted(bool isExpired)
    {
        if (!isExpired)
        {
            resource.Role = Role.Promoted;
        }

        return OperationStatus.Error;
    }

    // After a hard error in a stop, the resource is blocked unless the node can be fenced.
    private OperationStatus HardError(HistoryEntry entry, bool isExpired)
    {
        if (!isExpired && entry.Operation == Tasks.Stop && !Run.CanFence(node))
        {
            resource.IsManaged = false;
            resource.IsBlocked = true;
        }

        return OperationStatus.HardError;
    }

    /// <summary>Applies a successful operation: updates the role and clears the failure responses that it
    /// resolves.</summary>
    private void ApplySuccess(HistoryEntry entry, int exitCode, bool isMasked)
    {
        var clears = false;
        if (isMasked)
        {
            resource.Role = Role.Stopped;
        }
        else if (exitCode == 7)
        {
            clears = true;
        }
        else
        {
            clears = ReadRole(entry, exitCode);
        }

        if (!clears)
        {
            return;
        }

        switch (OnFailure)
        {
            case FailureResponse.Stop or FailureResponse.Ban or FailureResponse.Standby or FailureResponse.Fence:
                break;
            case FailureResponse.ResetRemote when resource.RemoteReconnectMs > 0:
                break;
            default:
                OnFailure = FailureResponse.Ignore;
                resource.NextRole = Role.Unknown;
                break;
        }
    }

    private bool ReadRole(HistoryEntry entry, int exitCode)
    {
        switch (entry.Operation)
        {
            // The probe at the end of maintenance mode replaces the start or promotion that resolved earlier failures.
            case Tasks.Monitor when Run.IsLive && entry.Interval == TimeSpan.Zero
                && exitCode == entry.ExpectedExitCode && _lastFailure is { } earlier
                && (earlier.Operation != Tasks.Monitor || earlier.ExpectedExitCode != exitCode):
                resource.Role = exitCode == OcfExit.RunningPromoted ? Role.Promoted : Role.Started;
                return true;
            case Tasks.Monitor:
                SetActive();
                return _lastFailure is { } failure && KeyOf(failure) == KeyOf(entry);
            case Tasks.Start or Tasks.MigrateFrom:
                resource.Role = Role.Started;
                return true;
            case Tasks.Stop:
                resource.Role = Role.Stopped;
                return true;
            case Tasks.Promote:
                resource.Role = Role.Promoted;
                return true;
            case Tasks.Demote:
                resource.Role = Role.Unpromoted;
                return OnFailure == FailureResponse.Demote;
            case Tasks.MigrateTo:
                MigrationHistory.ReadSuccess(this, entry);
                return false;
            default:
                SetActive();
                return false;
        }
    }

    private void ApplyFailure(HistoryEntry entry, ClassifiedResult result, FailureResponse response)
    {
        _lastFailure = entry;
        RecordFailure(entry);
        if (FailureSettings.Severity(OnFailure) < FailureSettings.Severity(response))
        {
            OnFailure = response;
        }

        switch (entry.Operation)
        {
            case Tasks.Stop:
                Bans.Add(
                    Run, resource, node, Cause.StopFailedBlocked,
                    Run.Reasons is null ? "" : FailureTexts.Describe(entry), entry.Origin);
                break;
            case Tasks.MigrateTo:
                MigrationHistory.ReadFailureTo(this, entry);
                break;
            case Tasks.MigrateFrom:
                MigrationHistory.ReadFailureFrom(this, entry);
                break;
            case Tasks.Promote:
                // The resource may be partly promoted, so demote it first. The next plan decides what follows.
                resource.Role = Role.Promoted;
                if (resource.NextRole is Role.Unknown or > Role.Unpromoted)
                {
                    resource.NextRole = Role.Unpromoted;
                    resource.NextRoleReason = PacemakerReasons.FailedPromotion;
                }

                break;
            case Tasks.Demote when response == FailureResponse.Block:
                resource.Role = Role.Promoted;
                resource.NextRole = Role.Stopped;
                resource.NextRoleReason = "demote with on-fail=block";
                break;
            case Tasks.Demote:
                // The resource may still be promoted, but recording that would cause an endless demote loop. Recovery
                // stops it anyway.
                resource.Role = result.ExitCode == OcfExit.NotRunning ? Role.Stopped : Role.Unpromoted;
                break;
        }

        if (IsProbe(entry) && result.ExitCode == OcfExit.NotInstalled)
        {
            resource.Role = Role.Stopped;
        }
        else
        {
            SetActive();
        }

        if (response == FailureResponse.Stop
            || (response == FailureResponse.ResetRemote && resource.RemoteReconnectMs > 0))
        {
            var text = response == FailureResponse.Stop
                ? $"its {entry.Operation} operation failed on {node.Name} and on-fail is stop"
                : $"its {entry.Operation} operation failed on {node.Name} and the connection to the remote node has not been restored yet";
            if (resource.NextRole == Role.Unknown)
            {
                // Stop the resource even if it is a connection whose host is offline, because the remote node goes down
                // with the connection.
                resource.NextRole = Role.Stopped;
                resource.NextRoleReason = "failure";
            }

            Bans.AddEverywhere(Run, ResourceToBan(), Cause.OnFailStop, text, entry.Origin);
        }
    }

    // Bans the resource after a hard failure, which would recur if retried.
    private void Ban(HistoryEntry entry, bool isEverywhere = false)
    {
        var (code, text) = FailureTexts.DescribeBan(entry, resource.Source is Primitive { Agent.Class: "ha" });
        Bans.Add(Run, ResourceToBan(), isEverywhere ? null : node, code, text, entry.Origin);
    }

    // Raises the role to at least Started, so that recovery stops the resource first.
    private void SetActive()
    {
        if (resource.Role < Role.Started)
        {
            resource.Role = resource.Top().IsPromotable ? Role.Unpromoted : Role.Started;
        }
    }

    private FailureResponse ResponseTo(HistoryEntry entry) =>
        FailureSettings.Of(Run, resource, entry.Operation, entry.Interval);

    // Instances of an anonymous clone are interchangeable, so a ban applies to the whole clone.
    private PolicyResource ResourceToBan() => resource.IsGloballyUnique ? resource : resource.Top();

    private void RecordFailure(HistoryEntry entry)
    {
        foreach (var failure in Run.Failures)
        {
            if (failure.Node == node && KeyOf(failure.Entry) == KeyOf(entry)
                && failure.ResourceId == resource.HistoryId)
            {
                return;
            }
        }

        Run.Failures.Add(new FailedOperation(node, resource, resource.HistoryId, entry));
    }

    // Entries in very old CIBs have no operation key and use their ID instead.
    private static string KeyOf(HistoryEntry entry) =>
        entry.OperationKey.Length > 0 ? entry.OperationKey : entry.Id;

    private static bool IsProbe(HistoryEntry entry) =>
        entry.Operation == Tasks.Monitor && entry.Interval == TimeSpan.Zero;

    private readonly record struct ClassifiedResult(
        OperationStatus Status, int ExitCode, int Expected, bool WasUnexpected);
}
