using System.Collections.Concurrent;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Alerts;

/// <summary>Delivers through another receiver, and remembers the recipients whose last delivery has failed.</summary>
/// <param name="inner">Delivers the notifications.</param>
/// <param name="time">The clock.</param>
/// <param name="changed">Called when <see cref="Failing"/> may have changed.</param>
internal sealed class FailureTrackingReceiver(IAlertReceiver inner, TimeProvider time, Action changed) : IAlertReceiver
{
    /// <summary>How long a failure counts if no further delivery is attempted. It is much longer than the pause between
    /// retries, and than the interval of an external status check.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<(string Alert, string Recipient), Failure> _failures = new();

    /// <summary>Returns the IDs of the failing alerts. A failure no longer counts once its alert has been
    /// edited.</summary>
    public string[] Failing(ValueList<Alert> configured) => _failures.IsEmpty ? [] :
    [
        .. configured.Where(alert => _failures.Values.Any(one => one.Alert with { Origin = alert.Origin } == alert))
            .Select(alert => alert.Id),
    ];

    /// <inheritdoc/>
    public async Task<DeliveryResult> Send(AlertNotification notification, CancellationToken cancel)
    {
        var result = await inner.Send(notification, cancel);
        var key = (notification.Alert.Id, notification.Recipient);
        if (result.Error.Length == 0)
        {
            Forget(key);
            return result;
        }

        var timer = time.CreateTimer(_ => Forget(key), null, Memory, Timeout.InfiniteTimeSpan);
        _failures.GetValueOrDefault(key)?.Expiry.Dispose();
        _failures[key] = new Failure(notification.Alert, timer);
        changed();
        return result;
    }

    private void Forget((string, string) key)
    {
        if (_failures.TryRemove(key, out var failure))
        {
            failure.Expiry.Dispose();
            changed();
        }
    }

    private sealed record Failure(Alert Alert, ITimer Expiry);
}
