using Ha.Hocon;
using Ha.InformationBase.Model;

namespace Ha.Resources.Agents.Vip.Provider;

/// <summary>Checks how a file uses the addresses that a provider moves.</summary>
internal static class ProviderFileChecks
{
    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var vip in VipParameters.PrimitivesOf(configuration))
        {
            if (VipParameters.Read(vip.Parameters.EffectiveValues()).Parameters?.Provider is not { } provider)
            {
                continue;
            }

            var at = new Position(vip.Origin.File ?? "", vip.Origin.Line, vip.Origin.Column);
            if (VipParameters.IsCloned(configuration, vip.Id))
            {
                diagnostics.Error(
                    "HA2250", at,
                    $"'{vip.Id}' is cloned, but a provider routes an address to one server, so the nodes would keep taking it from each other",
                    "take it out of the clone");
            }

            // The file need not list the nodes.
            var nodes = configuration.Nodes.Select(node => node.Name).ToList();
            foreach (var name in nodes.Count == 0 ? [] : provider.Servers.Keys.Except(nodes))
            {
                diagnostics.Warning(
                    "HA2251", at, $"'{vip.Id}': parameter servers names '{SafeText.Of(name)}', which is not a node",
                    $"write NODE=SERVER, where NODE is one of {string.Join(", ", nodes)}");
            }

            if (DefaultTimeouts.Configured(configuration, vip.Id, OperationName.Start) is { Value: { } text }
                && HoconUnits.TryDuration(text, "s", out var timeout).Length == 0
                && timeout < ProviderAddressRules.AssignTimeout)
            {
                diagnostics.Warning(
                    "HA2251", at,
                    $"'{vip.Id}' has a start timeout of {text}, so a start can fail while the provider is still moving the address",
                    "set op.start.timeout = 60s");
            }
        }
    }
}
