using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace Ha.Engine.Membership;

/// <summary>An Akka transport over the engine's connections, so that the cluster needs only one port and one key. With
/// Akka's default DotNetty transport, any failed TLS handshake would terminate the whole daemon.</summary>
public sealed class MeshTransport : Akka.Remote.Transport.Transport
{
    /// <summary>The scheme in Akka addresses.</summary>
    internal const string Protocol = "mesh";

    // The engine's message size limit, minus room for headers.
    private const int LargestPayload = 60_000;

    private readonly AssociationTable _calls;

    /// <summary>The constructor that Akka calls by reflection.</summary>
    public MeshTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = Protocol;
        MaximumPayloadBytes = LargestPayload;
        _calls = system.Settings.Setup.Get<AssociationTable>().Value;
    }

    /// <inheritdoc/>
    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        var listener = new TaskCompletionSource<IAssociationEventListener>();
        listener.Task.ContinueWith(
            task => _calls.Listen(task.Result), CancellationToken.None,
            TaskContinuationOptions.OnlyOnRanToCompletion | TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
        return Task.FromResult((_calls.Self.AddressBy(Protocol), listener));
    }

    /// <inheritdoc/>
    public override bool IsResponsibleFor(Address remote) => MemberName.Of(remote) is not null;

    /// <inheritdoc/>
    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        MemberName.Of(remoteAddress) is { } called && _calls.Begin(called) is { } association
            ? Task.FromResult<AssociationHandle>(association)
            : Task.FromException<AssociationHandle>(new InvalidAssociationException($"no way to {remoteAddress}"));

    /// <inheritdoc/>
    public override Task<bool> Shutdown()
    {
        _calls.EndAll(null);
        return Task.FromResult(true);
    }
}
