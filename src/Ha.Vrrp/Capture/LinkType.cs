namespace Ha.Vrrp.Capture;

/// <summary>The link-layer header type of a pcap file.</summary>
public enum LinkType
{
    /// <summary>Ethernet.</summary>
    Ethernet = 1,

    /// <summary>Linux cooked capture (SLL), as written by <c>tcpdump -i any</c>.</summary>
    LinuxCooked = 113,

    /// <summary>Linux cooked capture version 2 (SLL2).</summary>
    LinuxCooked2 = 276,
}
