using Ha.Engine.Transport;
using Ha.Engine.Views;
using Ha.InformationBase.Model;

namespace Ha.Engine;

// The part of the link that takes the node list from the log and from peers, and stores it.
public sealed partial class EmbeddedLink
{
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

    private ViewState OnNodeList(ViewState state, NodeList list)
    {
        if (list.Revision > _list.Revision)
        {
            // This node was removed, and another was added under its name. It must not take over that node's ID.
            var isReplaced = list.Nodes.Any(node => node.Name == self && node.Id != state.Self.NodeId);
            SaveNodeList(isReplaced
                ? _list with { Nodes = _list.Nodes.Where(node => node.Name != self).ToValueList() }
                : list.WithKeysOf(_list));
        }
        else if (!_list.HasKeys && _list.WithKeysOf(list) is { HasKeys: true } converted)
        {
            SaveNodeList(converted);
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
