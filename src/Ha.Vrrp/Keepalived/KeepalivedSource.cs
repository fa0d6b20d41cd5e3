namespace Ha.Vrrp.Keepalived;

/// <summary>What a keepalived.conf rests on beside its own text.</summary>
/// <param name="ConfigId">What lines that begin with @ are for: keepalived's -i, else the first part of its host's name.
/// </param>
/// <param name="Folder">The file's folder.</param>
/// <param name="Include">The files that a name stands for, which may have wildcards, as seen from a folder: each with the
/// folder that it is in, and without a text where it cannot be read; null where none is read.</param>
public sealed record KeepalivedSource(
    string ConfigId, string Folder, Func<string, string, IReadOnlyList<(string Folder, string? Text)>>? Include)
{
    /// <summary>A text alone, of a host.</summary>
    public static KeepalivedSource Of(string host) => new(host.Split('.')[0], "", null);
}
