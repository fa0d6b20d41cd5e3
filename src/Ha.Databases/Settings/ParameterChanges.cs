using Ha.InformationBase.Model;
using Ha.Resources.Agents;

namespace Ha.Databases.Settings;

/// <summary>Keeps one resource's <see cref="PendingParameter"/>s in the cluster, by the
/// <see cref="ParameterRules"/>.</summary>
/// <param name="apply">Passes the parameters in effect to the adapter.</param>
internal sealed class ParameterChanges(
    InstanceFacts facts, TimeProvider time, ParameterTiming timing, Action<ValueMap<string>> apply)
{
    // All nodes write the option at the same moment, and each attempt but one fails.
    private const int MaxAttempts = 40;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The configured parameters of the latest operation.</summary>
    public ValueMap<string> Wanted { get; set; }

    /// <summary>See <see cref="ParameterRules.InEffect"/>.</summary>
    public ValueMap<string> InEffect => ParameterRules.InEffect(timing, Own, Wanted);

    /// <summary>True if the next start is the first with a new value.</summary>
    public bool HasUntried => Own.Exists(IsUntried);

    public string RestartReason => ParameterRules.RestartReason(timing, Own, facts.Resource);

    public string Warning => ParameterRules.Warning(timing, Own, facts.Resource);

    /// <summary>The new values of the <see cref="ParameterTiming.AfterLogin"/> parameters.</summary>
    public ValueMap<string> NewLogin =>
        Own.Where(one => timing.AfterLogin.Contains(one.Name)).ToValueMap(one => one.Name, one => one.Wanted);

    private List<PendingParameter> Own => ParameterRules.Of(
        timing, PendingParameter.Parse(facts.Option(DatabaseNames.Parameters)), facts.Cluster.Self, Wanted);

    /// <summary>Records what the running server cannot take of a new configuration. Returns an error message, or empty
    /// on success.</summary>
    public Task<string> Change(
        ValueMap<string> next, Func<ValueMap<string>, ValueMap<string>, bool> isSame, CancellationToken cancel) =>
        Store([.. ParameterRules.AfterChange(timing, Own, facts.Cluster.Self, Wanted, next, isSame)], cancel);

    /// <summary>Updates the adapter, in case an administrator has asked to try a rejected value again.</summary>
    public void Refresh() => apply(InEffect);

    /// <summary>Records that the server has started with the new values.</summary>
    public Task Accept(CancellationToken cancel) =>
        HasUntried ? Store(Own.FindAll(one => !IsUntried(one)), cancel) : Task.CompletedTask;

    /// <summary>Returns to the values with which the server last started. Returns an error message, or empty on
    /// success.</summary>
    public async Task<string> Reject(string cause, CancellationToken cancel)
    {
        var error = await Store(
            Own.ConvertAll(one => IsUntried(one) ? one with { Rejection = SafeText.Of(cause) } : one), cancel);
        Refresh();
        return error;
    }

    /// <summary>Puts a <see cref="NewLogin"/> into effect, or records why it has failed.</summary>
    public async Task FinishLogin(ValueMap<string> tried, string failure, CancellationToken cancel)
    {
        bool WasTried(PendingParameter one) => tried.GetValueOrDefault(one.Name) == one.Wanted;
        await Store(
            failure.Length == 0 ? Own.FindAll(one => !WasTried(one))
                : Own.ConvertAll(one => WasTried(one) ? one with { Rejection = SafeText.Of(failure) } : one),
            cancel);
        Refresh();
    }

    private bool IsUntried(PendingParameter one) => timing.AtStart.Contains(one.Name) && one.Rejection.Length == 0;

    // Returns when this node's view has the entries, because the next operation reads them.
    private async Task<string> Store(List<PendingParameter> own, CancellationToken cancel)
    {
        var self = facts.Cluster.Self;
        string Replace(string text) => PendingParameter.TextOf(PendingParameter.Parse(text)
            .Where(one => one.Node != self).Concat(own.Select(one => one with { Node = self }))
            .OrderBy(one => one.Node, StringComparer.Ordinal));

        var error = "";
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (facts.Option(DatabaseNames.Parameters) is var text && Replace(text) == text)
            {
                return "";
            }

            await Task.Delay(attempt == 0 ? TimeSpan.Zero : s_retryInterval, time, cancel);
            error = await facts.UpdateOption(DatabaseNames.Parameters, Replace, cancel);
        }

        return $"the changed parameters could not be recorded in the CIB: {error}";
    }
}
