using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace Ha.Actors.Runtime;

/// <summary>Stands where Akka has serializers that make objects of any type from what comes: it makes none.</summary>
/// <param name="system">Whose it is.</param>
public sealed class RefusingSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>As Akka makes one that has settings.</summary>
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

    private static NotSupportedException Refusal() => new("no message of the cluster is written by it");
}
