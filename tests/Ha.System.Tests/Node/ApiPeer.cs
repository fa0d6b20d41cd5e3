using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Text;

namespace Ha.Tests.Node;

/// <summary>Whoever connects to a node's interface: as ourselves, or as another user of the host.</summary>
internal static partial class ApiPeer
{
    /// <summary>A client at a socket.</summary>
    public static HttpClient Client(string path) => new(new SocketsHttpHandler
    {
        MaxConnectionsPerServer = 32,
        ConnectCallback = async (_, cancel) =>
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancel);
            return new NetworkStream(socket, ownsSocket: true);
        },
    })
    {
        BaseAddress = new Uri("http://ha/"),
    };

    /// <summary>A connection for raw bytes.</summary>
    public static Socket Connect(string path)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Connect(new UnixDomainSocketEndPoint(path));
        return socket;
    }

    /// <summary>A connection of another user. As root, from a thread that gives up its user for good: the kernel takes
    /// the credentials of the thread that connects. As another user, we are a stranger already.</summary>
    public static Socket ConnectAsStranger(string path, out int user)
    {
        Socket? socket = null;
        if (Environment.UserName != "root")
        {
            user = (int)Syscall(GetUserId, 0, 0, 0);
            return Connect(path);
        }

        user = Nobody;
        var thread = new Thread(() =>
        {
            Assert.Equal(0, Syscall(SetAllGroupIds, Nobody, Nobody, Nobody));
            Assert.Equal(0, Syscall(SetAllUserIds, Nobody, Nobody, Nobody));
            socket = Connect(path);
        });
        thread.Start();
        thread.Join();
        return socket!;
    }

    private const int Nobody = 65534;
    private const int GetUserId = 102;
    private const int SetAllUserIds = 117;
    private const int SetAllGroupIds = 119;

    /// <summary>Sends text as bytes.</summary>
    public static Task Send(Socket socket, string text) => socket.SendAsync(Encoding.Latin1.GetBytes(text));

    /// <summary>All until the end of the connection.</summary>
    public static async Task<string> ReadAll(Socket socket)
    {
        var text = new StringBuilder();
        var buffer = new byte[4096];
        try
        {
            while (await socket.ReceiveAsync(buffer) is > 0 and var read)
            {
                text.Append(Encoding.Latin1.GetString(buffer, 0, read));
            }
        }
        catch (SocketException)
        {
            // Closed with a reset: what came before counts.
        }

        return text.ToString();
    }

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Syscall(long number, long first, long second, long third);
}
