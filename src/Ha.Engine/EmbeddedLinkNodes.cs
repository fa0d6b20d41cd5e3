using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine;

// The part of the link that takes the node list from the log and from peers, and stores it.
public sealed partial class EmbeddedLink
{
    // The restricted members that have sent a list with this node in it since the daemon started.
    private readonly HashSet<uint> _listedBy = [];

    // Why the engine stays off until the daemon restarts, or null.
    private volatile string? _haltReason;

    /// <inheritdoc/>
    public void Withdraw()
    {
        _haltReason = "this host is kept out of the cluster";
        Add(new ViewInput.TimePassed(), int.MaxValue);
    }

    private void ReloadNodeList(ViewState state)
    {
        var stamp = files.Stamp;
        if (stamp == _stamp)
        {
            return;
        }

        _stamp = stamp;
        if (files.ReadNodes(out var error) is not { } edited)
        {
            OnWarning($"The change to nodes.conf is ignored: {error}");
            return;
        }

        var (list, rewritesFile, warning) =
            NodeListRules.AfterEdit(_list, edited, state.Self.NodeId, hasPeers: state.Mutual.Count > 1);
        if (warning is not null)
        {
            OnWarning(warning);
        }

        if (rewritesFile)
        {
            SaveNodeList(list);
        }
        else if (list != _list)
        {
            SetNodeList(list);
        }
    }

    // A witness's list is never stored. But after 'ha cluster recover' on the witness, former nodes that return must
    // not start resources beside the recovered cluster.
    private void OnListOfWitness(EngineNode witness, NodeList list, uint own)
    {
        if (list.Find(own) is not null)
        {
            _listedBy.Add(witness.Id);
        }
        else if (NodeListRules.MayReportRemoval(_list, witness.Id, _listedBy)
            && NodeListRules.IsRecovered(_list, list, witness.Id))
        {
            _haltReason = $"the witness {witness.Name} reports that this node ({self}) was removed from the cluster, as 'ha cluster recover' does. "
                + $"If that is right, run 'ha cluster leave' here. Otherwise, stop ha on {witness.Name}, and restart ha here";
        }
    }

    // Every node does this for itself, so the revision stays. It must not grow on a node whose list is out of date.
    private void AdoptLostAfter()
    {
        var wanted = TimeSpan.FromTicks(Interlocked.Read(ref _wantedLostAfterTicks));
        if (wanted > TimeSpan.Zero && wanted != _list.LostAfter && _list.WithLostAfter(wanted) is var list
            && NodeListChecks.FirstError(list).Length == 0)
        {
            SaveNodeList(list);
        }
    }

    // The committed list also replaces a different list of the same revision, which an edit by hand can produce.
    private void AdoptCommitted()
    {
        if (Interlocked.Exchange(ref _committed, null) is not { } committed || committed.Revision < _list.Revision
            || _list.With(committed).WithKeysOf(_list) is var list && list == _list)
        {
            return;
        }

        if (NodeListChecks.FirstError(list) is { Length: > 0 } error)
        {
            OnWarning($"The cluster's shared node list is invalid ({error}), so this node keeps using its own nodes.conf. "
                + $"To replace the shared list, make sure that nodes.conf on this node is correct, and set 'revision = {list.Revision + 1}' in that file.");
            return;
        }

        SaveNodeList(list);
    }

    private void SaveNodeList(NodeList list)
    {
        var error = files.WriteNodes(list);
        if (error.Length > 0)
        {
            OnWarning($"Cannot save the new nodes.conf, so the file is out of date, although the ha daemon already uses the new node list: {error}");
        }

        _stamp = files.Stamp;
        SetNodeList(list);
    }

    private ViewState OnNodeList(ViewState state, uint from, NodeList list)
    {
        if (_list.Find(from) is not { } sender)
        {
            return state;
        }

        if (sender.IsRestricted)
        {
            OnListOfWitness(sender, list, state.Self.NodeId);
        }
        else if (NodeListRules.AfterListOfPeer(_list, list, state.Self.NodeId, self) is { } adopted)
        {
            SaveNodeList(adopted);
        }

        return state;
    }

    private void SetNodeList(NodeList list)
    {
        _list = list;
        _members = list.ToMembers();
        _addresses = [.. list.Nodes.SelectMany(node => node.Addresses)];
    }

    private void SendNodeList(ValueList<EngineNode> nodes)
    {
        var message = new EngineMessage.Nodes(_list);
        var bytes = EngineCodec.Encode(message);
        _mesh!.RemovalNotice = bytes;
        foreach (var node in nodes)
        {
            _mesh.Send(node.Id, message, bytes);
        }
    }
}
