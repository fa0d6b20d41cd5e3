namespace Ha.Tests.Node;

/// <summary>A node whose API listens on a Unix socket. Only the system tests have one.</summary>
internal interface IListeningNode
{
    string Socket { get; }
}
