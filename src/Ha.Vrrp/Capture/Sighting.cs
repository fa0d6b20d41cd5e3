namespace Ha.Vrrp.Capture;

/// <summary>One event reported by <c>ha vrrp watch</c> or <c>ha arp watch</c>.</summary>
/// <param name="At">When it was observed, on the capture's clock.</param>
/// <param name="Kind">A stable one-word identifier of the kind of event.</param>
/// <param name="Subject">The address or virtual router concerned.</param>
/// <param name="By">The IP or MAC address of the host that caused it.</param>
/// <param name="Text">The description to display.</param>
public sealed record Sighting(TimeSpan At, string Kind, string Subject, string By, string Text);
