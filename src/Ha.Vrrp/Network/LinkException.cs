namespace Ha.Vrrp.Network;

/// <summary>Thrown when a virtual router cannot run on this host. The message names the failure and what is
/// required.</summary>
public sealed class LinkException(string message) : Exception(message);
