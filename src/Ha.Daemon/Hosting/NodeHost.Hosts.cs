using Akka.Actor;
using Akka.Event;
using Ha.Actors.Replication;
using Ha.Daemon.Api;
using Ha.Daemon.Hosts;
using Ha.Engine;
using Ha.Resources.Linux;
using Ha.Resources.Secrets;

namespace Ha.Daemon.Hosting;

/// <summary>Connects the requests that nodes send each other outside the log.</summary>
internal sealed partial class NodeHost
{
    private HostService? _hosts;

    /// <inheritdoc/>
    public HostService HostService => _hosts ??= new HostService(
        _settings, this, () => (_link as EmbeddedLink)?.ReloadKey() ?? "",
        () => Volatile.Read(ref _isLeaveRequested) ? Task.CompletedTask : Leave(), Warn, SendDirect)
    {
        Shutdown =
        {
            HandBack = async () => await _builtIn.HandBack() is [_, ..] error ? error : await _guardedUnits.Free(),
        },
    };

    private void SendDirect(string node, byte[] content) => _node?.Tell(new ReplicaMessage.SendDirect(node, content));

    /// <inheritdoc/>
    public required ICommandLines Commands { get; init; }

    private SecretStore OpenSecrets()
    {
        var store = _settings.OpenSecrets();
        store.Fetched = HostService.Secrets.Fetched;
        return store;
    }

    private void CloseStore()
    {
        HostService.Dispose();
        _store.Dispose();
        if (HostService.Shutdown.Finish() is { Length: > 0 } text)
        {
            new ConsoleLog(LogLevel.InfoLevel).Write(LogLevel.WarningLevel, _settings.Name, text);
        }
    }
}
