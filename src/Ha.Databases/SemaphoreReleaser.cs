namespace Ha.Databases;

/// <summary>Releases a semaphore when disposed.</summary>
internal sealed class SemaphoreReleaser(SemaphoreSlim turn) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => turn.Release();
}
