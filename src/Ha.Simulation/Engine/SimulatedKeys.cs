using System.Security.Cryptography;
using Ha.Actors.Replication;

namespace Ha.Simulation.Engine;

/// <summary>Deterministic substitutes for signatures. They depend on the data and on the signer's role.</summary>
/// <param name="isRestricted">True for a restricted member, whose signatures no node accepts.</param>
public sealed class SimulatedKeys(bool isRestricted) : IMemberKeys
{
    /// <inheritdoc/>
    public byte[] Sign(ReadOnlySpan<byte> data) => isRestricted ? SHA512.HashData(data) : SHA256.HashData(data);

    /// <inheritdoc/>
    public bool IsSignedByFullMember(byte[] data, byte[] signature) =>
        SHA256.HashData(data).AsSpan().SequenceEqual(signature);
}
