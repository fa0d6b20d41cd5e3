using Ha.Actors.Messaging;
using Ha.Engine.Transport;
using Ha.Engine.Views;

namespace Ha.Engine;

// The part of the link that receives the mesh's events, on the mesh's threads.
public sealed partial class EmbeddedLink
{
    private sealed class MeshEventHandler(EmbeddedLink link) : IMeshEvents
    {
        public void OnMessage(LinkMember from, ReadOnlyMemory<byte> message)
        {
            if (EngineCodec.TryDecode(message.Span, out var read, out var error))
            {
                if (read is EngineMessage.JoinAnnouncement or EngineMessage.AkkaFrame)
                {
                    link._membership?.OnMessage(from, read);
                    return;
                }

                link.Add(new ViewInput.Received(from.NodeId, read!), int.MaxValue);
            }
            else
            {
                link.OnWarning($"The node with ID {from.NodeId} (see nodes.conf) sent a message that cannot be decoded ({error}). That node may run a different version of ha. Install the same version on all hosts.");
            }
        }

        public void OnHostAnswered(uint node, bool isEmpty) =>
            link.Add(new ViewInput.HostAnswered(node, isEmpty), int.MaxValue);

        public void OnPeerExited(LinkMember daemon)
        {
            link._membership?.OnPeerExited(daemon);
            link.Add(new ViewInput.DaemonExited(daemon), int.MaxValue);
        }

        public void OnPeerDisconnected(LinkMember daemon) => link._membership?.OnPeerDisconnected(daemon);

        public void OnKeyRetired(uint node) => Volatile.Write(ref link._keyRetiredBy, node);

        public void OnWarning(string text) => link.OnWarning(text);
    }
}
