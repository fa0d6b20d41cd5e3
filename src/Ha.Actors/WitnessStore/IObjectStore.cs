namespace Ha.Actors.WitnessStore;

/// <summary>How a request to an object store has ended.</summary>
public enum StoreOutcome
{
    /// <summary>The object was read or written.</summary>
    Done,

    /// <summary>The object does not exist.</summary>
    Missing,

    /// <summary>A write was refused, because its condition is false or another write was in progress.</summary>
    Conflict,

    /// <summary>There is no answer, or an error. A write may still take effect, at any later time.</summary>
    Failed,
}

/// <summary>The answer of an object store.</summary>
/// <param name="Outcome">How the request has ended.</param>
/// <param name="Text">The content that was read, or why the request has failed, as a clause.</param>
/// <param name="Tag">Identifies the version that was read or written.</param>
public sealed record StoreAnswer(StoreOutcome Outcome, string Text = "", string? Tag = null);

/// <summary>Small objects in a store with conditional writes. A request ends within seconds, is sent again only if
/// the store has asked for a pause, and never throws. The simulator has its own implementation.</summary>
public interface IObjectStore
{
    /// <summary>Reads an object.</summary>
    /// <param name="url">The value of the cluster option <c>witness-store</c>.</param>
    /// <param name="name">The object's name there.</param>
    Task<StoreAnswer> Read(string url, string name);

    /// <summary>Writes an object if it is unchanged.</summary>
    /// <param name="url">The value of the cluster option <c>witness-store</c>.</param>
    /// <param name="name">The object's name there.</param>
    /// <param name="text">The new content.</param>
    /// <param name="tag">The version to replace; null if the object must not exist.</param>
    Task<StoreAnswer> Write(string url, string name, string text, string? tag);
}
