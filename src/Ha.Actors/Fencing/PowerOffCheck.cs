using Ha.InformationBase.Model;
using Ha.InformationBase.Records;
using Ha.Resources.Agents;
using Ha.Resources.Network;

namespace Ha.Actors.Fencing;

/// <summary>Rejects a power switch's success, or its answer "off", if the host has kept answering pings. The device
/// then controls another machine, or none.</summary>
/// <remarks>ARP would not do: clouds, and switches that suppress ARP, answer it with the MAC address of a host that is
/// off, which could then never be fenced. A single lost ping ends the check, so it delays no failover from a host that
/// was silent before.</remarks>
internal static class PowerOffCheck
{
    // Covers a device that confirms a command before it has acted.
    private const int PingsAfterAgent = 25;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Returns the address at which only the target can answer this node, or null.</summary>
    public static string? AddressOf(Cib cib, string self, string target, Primitive device) =>
        ThirdPartyReport.Of(cib.Status.Find(self)) is { Subnets: { } ours } own
        && ThirdPartyReport.Of(cib.Status.Find(target)) is { Subnets: { } theirs } other
        && !MayShareAddress(device, other.Own)
            ? other.Own.Except(own.Own).FirstOrDefault(text => AddressText.Parse(text) is { } address
                && ours.Any(subnet => subnet.Contains(address) && theirs.Any(subnet.IsSame)))
            : null;

    /// <summary>Runs an agent, and pings its target meanwhile.</summary>
    /// <param name="ports">The node's ports.</param>
    /// <param name="request">The call of the agent.</param>
    /// <param name="address">The result of <see cref="AddressOf"/>; null if the host may stay on.</param>
    /// <param name="cancel">Ends the agent.</param>
    public static Task<FenceResult> Run(
        NodePorts ports, FenceRequest request, string? address, CancellationToken cancel) =>
        address is null || ports.Network is not { } network ? ports.FenceAgents.Run(request, cancel)
        : Checked(
            network, request, address, network.AnswersAfter(address, TimeSpan.Zero),
            ports.FenceAgents.Run(request, cancel));

    /// <summary>True if the device itself may answer at the host's address while the host is off, as Intel AMT
    /// does.</summary>
    internal static bool MayShareAddress(Primitive device, string[] ofHost) =>
        device.Agent!.Type.StartsWith("fence_amt", StringComparison.Ordinal)
        || device.Parameters.EffectiveValues().Values.Any(ofHost.Contains);

    private static async Task<FenceResult> Checked(
        IHostNetwork network, FenceRequest request, string address, Task<bool> first, Task<FenceResult> agent)
    {
        await Task.WhenAny(first, agent);
        var answers = first.IsCompleted && await first;
        while (answers && !agent.IsCompleted)
        {
            answers = await network.AnswersAfter(address, s_pause);
        }

        var result = await agent;
        var claimsOff = request.Action == "status" ? result.IsOff : result.Succeeded;
        for (var sent = 0; claimsOff && answers && sent < PingsAfterAgent; sent++)
        {
            answers = await network.AnswersAfter(address, sent == 0 ? TimeSpan.Zero : s_pause);
        }

        return !claimsOff || !answers ? result : result with
        {
            Succeeded = false,
            Text = $"it reported success, but {request.Target} was not reset, because it kept answering pings at {address}. Check the device's agent, address and plug",
        };
    }
}
