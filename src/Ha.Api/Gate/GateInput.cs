using System.Security.Cryptography;
using System.Text;
using Ha.Actors.Replication;
using Ha.Api.Replies;
using Ha.Api.Views;
using Ha.InformationBase.Apply;
using Ha.InformationBase.Model;
using Ha.InformationBase.Xml.Import;
using Ha.Policy;
using Ha.Resources.Agents.BuiltIn;

namespace Ha.Api.Gate;

/// <summary>Everything that the rules of the <see cref="ChangeGate"/> may read.</summary>
/// <param name="view">The state that the change would be applied to.</param>
/// <param name="now">The cluster time in Unix seconds.</param>
internal sealed class GateInput(ReplicaView view, CibChange change, long now, AgentCatalog agents)
{
    private readonly Lazy<ApplyResult> _applied = new(() => CibChanges.Apply(view.Cib, change));

    public ReplicaView View => view;

    public Cib Cib => view.Cib;

    public CibChange Change => change;

    public long Now => now;

    public AgentCatalog Agents => agents;

    public Consents Consents { get; init; } = new();

    public bool IsDryRun { get; init; }

    /// <summary>What the hosts find wrong with the new configuration, and not with the present one.</summary>
    public IReadOnlyList<HostReport> Hosts { get; set; } = [];

    /// <summary>The new configuration; null if the change is not one.</summary>
    public Configuration? Next => (change as CibChange.SetConfiguration)?.Configuration;

    /// <summary>True for the configuration that Pacemaker was already running, whose dangers are not new.</summary>
    public bool IsTakeover =>
        Cib.Revision == 0 && change is CibChange.SetConfiguration { Reason: EditedConfiguration.TakeoverReason };

    public ApplyResult Applied => _applied.Value;

    /// <summary>The predicted effect. It runs the scheduler twice, so it is computed only if a rule reads it.</summary>
    public Preview Preview => field ??= PreviewView.Of(Cib, change, now);

    /// <summary>The plan for each resource after the change.</summary>
    public ILookup<string, ResourcePlan> Planned => field ??=
        PolicyEngine.Plan(MemberRoles.Apply(Cib, change).Cib, now).Resources.ToLookup(one => one.Id);

    /// <summary>The resources outside <see cref="Consents.Allowed"/> that would stop or move.</summary>
    public IReadOnlyList<string> Disturbed => Consents.Allowed is { } allowed ? Preview.Disturbed([.. allowed]) : [];

    /// <summary>The plan that a dry run shows.</summary>
    public PlanReply Plan => field ??= WithDigest(change switch
    {
        CibChange.ConfirmOff off when !view.IsActive => PreviewView.OfConfirmationWithoutQuorum(Cib, off, now),
        CibChange.SetConfiguration set => ConfigurationChange.PlanOf(Cib, set, Preview, now),
        _ => Preview.Reply with { Disturbed = Disturbed },
    });

    // An action's reason follows after two spaces, and can contain a time.
    private static PlanReply WithDigest(PlanReply plan)
    {
        var actions = plan.Actions.Select(action => action.Split("  ")[0]).Order(StringComparer.Ordinal);
        var digest = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', actions)));
        return plan with { Plan = Convert.ToHexStringLower(digest, 0, 8) };
    }
}
