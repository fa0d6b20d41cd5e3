using Ha.InformationBase.Model;

namespace Ha.Actors.Messaging;

/// <summary>What corosync's configuration must say before this node joins; each refusal is a sentence with the next
/// step.</summary>
public static class NodeListChecks
{
    /// <summary>The others name this host by corosync's list alone: an epoch in which it has another name than it has
    /// for itself would never hold.</summary>
    /// <param name="self">This node's own name.</param>
    /// <param name="id">Its number.</param>
    /// <param name="nodes">Corosync's list.</param>
    /// <returns>Empty when it may join.</returns>
    public static string Refusal(string self, uint id, ValueList<LinkNode> nodes)
    {
        if (nodes.FirstOrDefault(node => node.NodeId == id) is not { } own)
        {
            return $"corosync.conf has no node with nodeid {id}, which this host has: write it into the nodelist on all hosts";
        }

        if (own.Name == self || (own.Name.Length == 0 && self == $"node{id}"))
        {
            return "";
        }

        var reload = "on all hosts, and run corosync-cfgtool -R";
        return own.Name.Length == 0
            ? $"corosync.conf has no name for this host: write name: {self} into its node {{ }} of the nodelist, {reload}"
            : $"corosync.conf calls this host '{own.Name}', and its own name is '{self}': write name = {own.Name} into "
                + $"/etc/ha/node.conf and restart ha, or name: {self} into the nodelist, {reload}";
    }

    /// <summary>Without a provider corosync counts no votes, and never says who has quorum. Source:
    /// quorum_model_initialize(3), quorum_type.</summary>
    /// <param name="type">What it says of its quorum: 0 for none, 1 for votes.</param>
    /// <returns>Empty when this node may join.</returns>
    public static string RefusalOfQuorum(uint type) => type != Corosync.NoQuorumProvider ? ""
        : "corosync counts no votes: write provider: corosync_votequorum into the quorum section of corosync.conf on all hosts, "
            + "and restart corosync";

    /// <summary>Is what goes over the ring encrypted? Source: corosync.conf(5), crypto_cipher, crypto_hash, and
    /// secauth, which stands for aes256 and sha256 where these two are not set.</summary>
    public static bool IsEncrypted(string? cipher, string? hash, string? secauth)
    {
        var whenUnset = secauth == "on" ? "on" : "none";
        return (string.IsNullOrEmpty(cipher) ? whenUnset : cipher) != "none"
            && (string.IsNullOrEmpty(hash) ? whenUnset : hash) != "none";
    }
}
