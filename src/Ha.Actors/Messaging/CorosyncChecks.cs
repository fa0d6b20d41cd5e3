using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>Checks corosync's configuration before this node joins. Each error message includes the fix.</summary>
public static class CorosyncChecks
{
    /// <summary>Checks that corosync's node list has this node under its own name. Peers take the name from that list,
    /// and a node does not stay in an epoch that lists it under another name.</summary>
    /// <param name="self">The name of this node.</param>
    /// <param name="id">This node's corosync ID.</param>
    /// <param name="nodes">Corosync's node list.</param>
    /// <returns>An error message; empty if the node may join.</returns>
    public static string Refusal(string self, uint id, ValueList<LinkNode> nodes)
    {
        if (nodes.FirstOrDefault(node => node.NodeId == id) is not { } own)
        {
            return $"This host has nodeid {id}, which is missing from the nodelist in corosync.conf, so this node cannot join the cluster. Add this host to the nodelist on all hosts.";
        }

        if (own.Name == self || (own.Name.Length == 0 && self == $"node{id}"))
        {
            return "";
        }

        var reload = "on all hosts and run 'corosync-cfgtool -R'.";
        return own.Name.Length == 0
            ? $"corosync.conf has no name for this host, so this node cannot join the cluster. Add 'name: {self}' to its nodelist entry {reload}"
            : $"This node is named '{self}', but corosync.conf names it '{own.Name}', so it cannot join the cluster. Either set 'name = {own.Name}' in "
                + $"/etc/ha/node.conf and restart ha, or set 'name: {self}' in the nodelist {reload}";
    }

    /// <summary>Checks that corosync has a quorum provider. Without one, it counts no votes and never reports quorum.
    /// Source: quorum_model_initialize(3), quorum_type.</summary>
    /// <param name="type">The quorum type: 0 for no provider, 1 if one is set.</param>
    /// <returns>An error message; empty if the node may join.</returns>
    public static string RefusalOfQuorum(uint type) => type != Corosync.NoQuorumProvider ? ""
        : "corosync has no quorum provider, so this node can never have quorum. Add 'provider: corosync_votequorum' to the quorum section of corosync.conf on all hosts, "
            + "then restart corosync.";

    /// <summary>Returns true if ring traffic is encrypted. Source: corosync.conf(5). <c>secauth: on</c> implies aes256
    /// and sha256 if crypto_cipher and crypto_hash are not set.</summary>
    public static bool IsEncrypted(string? cipher, string? hash, string? secauth)
    {
        var whenUnset = secauth == "on" ? "on" : "none";
        return (string.IsNullOrEmpty(cipher) ? whenUnset : cipher) != "none"
            && (string.IsNullOrEmpty(hash) ? whenUnset : hash) != "none";
    }
}
