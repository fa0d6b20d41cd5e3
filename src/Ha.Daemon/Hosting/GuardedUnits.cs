using System.Threading.Channels;
using Ha.Actors.Replication;
using Ha.Api;
using Ha.Daemon.Hosts;
using Ha.InformationBase.Model;
using Ha.Policy;
using Ha.Resources.Agents.Lsb;
using Ha.Resources.Agents.Systemd;

namespace Ha.Daemon.Hosting;

/// <summary>Keeps this host's <see cref="UnitGuard.ListFile"/> in step with the configuration.</summary>
/// <param name="systemd">Resolves aliases.</param>
/// <param name="initDirectory">The directory of init scripts, which the class <c>service</c> prefers.</param>
/// <param name="now">Returns the cluster's time in Unix seconds.</param>
/// <param name="warn">Logs a warning.</param>
internal sealed class GuardedUnits(SystemdAgent systemd, string initDirectory, Func<long> now, Action<string> warn)
{
    private static readonly TimeSpan s_lookupTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_retryPause = TimeSpan.FromSeconds(30);

    private readonly Channel<ReplicaView> _views = Channel.CreateBounded<ReplicaView>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private Task? _work;
    private Configuration? _seen;

    /// <summary>See <see cref="LsbAgents.PermitDirectory"/>.</summary>
    public static string? PermitDirectory => OwnService.IsThisProcess ? SystemdBus.DefaultRunDirectory : null;

    /// <summary>Lets systemd start every unit again, because this host no longer belongs to the cluster.</summary>
    /// <returns>An error message, or empty.</returns>
    public static async Task<string> FreeAll() => File.Exists(UnitGuard.ListFile) ? await Install([]) : "";

    /// <summary>Follows the committed configuration. A node without quorum may have lost its log, and keeps its
    /// list.</summary>
    public void OnCommitted(ReplicaView view)
    {
        var (before, next) = (_seen, view.Cib.Configuration);
        if (!view.IsActive || (next.Resources == before?.Resources && next.Templates == before.Templates
            && next.Constraints == before.Constraints && next.ResourceDefaults == before.ResourceDefaults))
        {
            return;
        }

        _seen = next;
        _views.Writer.TryWrite(view);
        _work ??= Task.Run(Follow);
    }

    /// <summary>Stops following the configuration, and gives all units back to systemd, also those that run.</summary>
    public async Task<string> Free()
    {
        _views.Writer.TryComplete();
        await (_work ?? Task.CompletedTask);
        if (!OwnService.IsThisProcess)
        {
            return "";
        }

        UnitDropIn.RemoveAll(SystemdBus.DefaultRunDirectory);
        return await FreeAll();
    }

    private static async Task<string> Install(List<string> units)
    {
        var text = UnitGuard.ListOf(units);
        try
        {
            if (text == (File.Exists(UnitGuard.ListFile) ? await File.ReadAllTextAsync(UnitGuard.ListFile) : null)
                && units.TrueForAll(UnitGuard.IsInstalled))
            {
                return "";
            }

            if (text is null)
            {
                File.Delete(UnitGuard.ListFile);
            }
            else if (PrivateFile.Write(UnitGuard.ListFile, text) is [_, ..] error)
            {
                return error;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }

        return await OwnService.ReloadUnits() ? "" : "'systemctl daemon-reload' has failed";
    }

    private async Task Follow()
    {
        // A daemon that was started by hand, as in a test, leaves the host's units alone.
        while (OwnService.IsThisProcess && await _views.Reader.WaitToReadAsync() && _views.Reader.TryRead(out var view))
        {
            var error = await UnitsOf(view) is { } units ? await Install(units) : "systemd does not respond";
            if (error.Length > 0)
            {
                warn($"Cannot update {UnitGuard.ListFile}: {error.TrimEnd('.')}. systemd may start the cluster's services at boot. The daemon tries again.");
                await Task.Delay(s_retryPause, TimeProvider.System);
                _ = _views.Reader.Count == 0 && _views.Writer.TryWrite(view);
            }
        }
    }

    private async Task<List<string>?> UnitsOf(ReplicaView view)
    {
        var (units, scripts) = (new List<string>(), new LsbAgents(initDirectory));
        foreach (var primitive in UnitGuardRules.Guarded(view.Cib.Configuration, view.Self))
        {
            var named = primitive.Agent switch
            {
                { Class: "service" or "lsb" } agent when agent.Class == "lsb" || scripts.Has(agent.Type) =>
                    [LsbAgents.UnitOf(agent.Type)],
                { Class: "systemd" or "service" } agent => [agent.Type],
                var agent when BuiltInAgents.Catalog.Find(agent) is { } builtIn =>
                    await builtIn.PackagedUnits(UnplannedCalls.ParametersOf(view.Cib, view.Self, primitive, now())),
                _ => [],
            };
            foreach (var name in named.Select(UnitNames.Normalize).OfType<string>())
            {
                if (await systemd.PrimaryNameOf(name, s_lookupTimeout) is not { } unit)
                {
                    return null;
                }

                units.Add(unit);
            }
        }

        return units;
    }
}
