using System.Net;
using Ha.Api;
using Ha.Daemon.Settings;
using Ha.Engine;
using Ha.Engine.Transport;
using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Daemon.Hosting;

/// <summary>The embedded engine's files on this host.</summary>
/// <param name="nodes">The path of the node list.</param>
/// <param name="key">The path of the cluster key.</param>
/// <param name="nodeKey">The path of this node's own key.</param>
/// <param name="invitations">The pending join invitations.</param>
internal sealed class EngineFiles(string nodes, string key, string nodeKey, Invitations invitations) : IEngineFiles
{
    private const string NoCluster =
        "This host is not in a cluster yet. Create one with 'ha cluster make NAME=ADDRESS ...', or join one with 'ha cluster join TOKEN' ('ha node add' prints the token). "
        + "To use corosync instead of ha's built-in cluster communication, set 'engine = corosync' in node.conf.";

    /// <summary>Returns the committed member list, which decides whether a join token is still valid.</summary>
    public Func<MemberList?> Committed { get; init; } = static () => null;

    /// <summary>Called with the node's name and the host's address when a join token is used.</summary>
    public Action<string, IPAddress> OnTokenUsed { get; init; } = static (_, _) => { };

    /// <summary>Records the keys of joining hosts; null outside the daemon.</summary>
    public JoinedKeys? JoinedKeys { get; init; }

    /// <inheritdoc/>
    public long Stamp => File.GetLastWriteTimeUtc(nodes).Ticks;

    /// <inheritdoc/>
    public NodeList? ReadNodes(out string error)
    {
        if (!File.Exists(nodes))
        {
            error = NoCluster;
            return null;
        }

        (var bytes, error) = ClusterFileInput.ReadBytes(nodes);
        if (bytes is null)
        {
            return null;
        }

        var (list, diagnostics) = NodesFile.Read(nodes, bytes);
        error = diagnostics.FirstOrDefault(item => item.Severity == Severity.Error)?.ToString() ?? "";
        return list;
    }

    /// <inheritdoc/>
    public ClusterKey? ReadKey(out string error)
    {
        if (!File.Exists(key))
        {
            error = $"The cluster key {key} is missing. Copy it from another node, or rejoin by running 'ha node add NAME' on another node and then, on this node, the join command that it prints.";
            return null;
        }

        var hasNodeKey = File.Exists(nodeKey);
        if (!hasNodeKey && ReadNodes(out _) is { HasKeys: true })
        {
            error = $"This node's own key {nodeKey} is missing. {NodeKeyFile.Advice}";
            return null;
        }

        if (NodeKeyFile.ReadPrivate(key, out error) is not { } text)
        {
            return null;
        }

        var secret = hasNodeKey ? NodeKeyFile.Read(nodeKey, out error) : null;
        if (hasNodeKey && secret is null)
        {
            return null;
        }

        var read = ClusterKey.Read(text, out var keyError);
        error = read is null ? $"{key}: {keyError}" : "";
        return secret is null ? read : read?.WithNodeKey(secret);
    }

    /// <inheritdoc/>
    public string CreateNodeKey() => NodeKeyFile.Create(nodeKey);

    /// <inheritdoc/>
    Task<bool> IInvitations.RecordKey(uint node, string key, CancellationToken cancel) =>
        JoinedKeys?.Record(node, key, cancel) ?? Task.FromResult(false);

    /// <inheritdoc/>
    public string WriteNodes(NodeList list) => SettingsFile.Write(nodes, NodesFile.Write(list));

    /// <inheritdoc/>
    public bool IsInvited(byte[] publicKey) => invitations.Find(publicKey)?.IsValidIn(Committed()) is true;

    /// <inheritdoc/>
    public JoinData? ReadJoinData() =>
        ReadNodes(out _) is { } list && ClusterFileInput.ReadBytes(key).Bytes is { } text
            ? new JoinData(
                Committed() is { } members && members.Revision >= list.Revision ? list.With(members) : list,
                System.Text.Encoding.UTF8.GetString(text))
            : null;

    /// <inheritdoc/>
    public uint? TryUse(byte[] publicKey, IPAddress from)
    {
        if (invitations.Take(publicKey) is not { } invitation || !invitation.IsValidIn(Committed()))
        {
            return null;
        }

        OnTokenUsed(ReadJoinData()?.Nodes.Nodes.FirstOrDefault(node => node.Id == invitation.NodeId)?.Name ?? "unknown", from);
        return invitation.NodeId;
    }

    public static EngineFiles Of(NodeSettings settings) =>
        new(settings.NodesFile, settings.KeyFile, NodeKeyFile.PathOf(settings), InvitationsOf(settings));

    /// <summary>Returns the invitation store in the node's state directory.</summary>
    public static Invitations InvitationsOf(NodeSettings settings) =>
        new(Path.Combine(settings.StateDirectory, "invitations"));
}
