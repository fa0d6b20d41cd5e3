namespace Ha.Vrrp.Capture;

/// <summary>Something worth a line for whoever watches a link.</summary>
/// <param name="At">When, as the frame that showed it.</param>
/// <param name="Kind">What it is, in one word that stays.</param>
/// <param name="Subject">What it is about: an address, or a virtual router.</param>
/// <param name="By">Who did it: an address, or a card.</param>
/// <param name="Text">A sentence.</param>
public sealed record Sighting(TimeSpan At, string Kind, string Subject, string By, string Text);
