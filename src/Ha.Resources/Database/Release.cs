namespace Ha.Resources.Database;

/// <summary>Releases a semaphore when disposed.</summary>
internal sealed class Release(SemaphoreSlim turn) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => turn.Release();
}
