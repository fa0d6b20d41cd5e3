using System.Text;
using Ha.Api;
using Ha.Daemon.Settings;
using Ha.Engine.Transport;
using Ha.Hocon;

namespace Ha.Daemon.Hosting;

/// <summary>The file with a node's private key, beside the cluster key. Its name contains the node's name, so that a
/// copy of another host's /etc/ha does not replace it.</summary>
internal static class NodeKeyFile
{
    public static string NameOf(string node) => $"node-{node}.key";

    public static string PathOf(NodeSettings settings) =>
        Path.Combine(Path.GetDirectoryName(settings.KeyFile) ?? "", NameOf(settings.Name));

    /// <summary>Creates a key unless the file exists. Returns an error message, which is empty on success.</summary>
    public static string Create(string path) =>
        File.Exists(path) ? "" : PrivateFile.Write(path, NodeKey.Write(ClusterKey.Generate()));

    /// <summary>Returns the public key of this host, which gets a key if it has none, or else an error.</summary>
    public static (string Key, string Error) Ensure(NodeSettings settings)
    {
        var path = PathOf(settings);
        var error = Create(path);
        return error.Length == 0 && Read(path, out error) is { } secret
            ? (NodeKey.TextOf(ClusterKey.PublicKeyOf(secret)!), "") : ("", error);
    }

    /// <summary>Returns the private key, or null with an error message.</summary>
    public static byte[]? Read(string path, out string error)
    {
        if (ReadPrivate(path, out error) is not { } text)
        {
            return null;
        }

        var secret = NodeKey.Read(text);
        error = secret is null ? $"{path} does not contain a node key. {Advice}" : "";
        return secret;
    }

    /// <summary>What to do about a missing or damaged file.</summary>
    public static string Advice =>
        "Restore the file from this node's backup. Or, for a new key, move any damaged file aside, run 'ha node add NAME' on another node, and run the printed join command on this one.";

    /// <summary>Returns the text of a key file, or null if it is unreadable or open to all users.</summary>
    public static string? ReadPrivate(string path, out string error)
    {
        if (FileStat.Of(path) is { Kind: FileKind.File } facts
            && (facts.Mode & (UnixFileMode.OtherRead | UnixFileMode.OtherWrite)) != 0)
        {
            error = $"{path} is accessible to all users of this host, and it authenticates this node. Run 'chmod 600 {path}'.";
            return null;
        }

        (var bytes, error) = ClusterFileInput.ReadBytes(path);
        return bytes is null ? null : Encoding.UTF8.GetString(bytes);
    }
}
