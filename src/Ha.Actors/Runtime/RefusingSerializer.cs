using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Ha.Actors.Runtime;

/// <summary>Replaces Akka's default serializers, which can instantiate arbitrary types from network input. This
/// serializer always throws.</summary>
/// <param name="system">The owning actor system.</param>
public sealed class RefusingSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>The constructor that Akka calls for a serializer that has a settings section.</summary>
    public RefusingSerializer(ExtendedActorSystem system, Config settings)
        : this(system) => _ = settings;

    /// <inheritdoc/>
    public override int Identifier => 1;

    /// <inheritdoc/>
    public override bool IncludeManifest => false;

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => throw Refusal();

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, Type type) => throw Refusal();

    private static NotSupportedException Refusal() => new("The ha daemon tried to encode or decode a message in an unsupported format. This is a bug in ha. Please report it, with the output of 'journalctl -u ha'.");
}
