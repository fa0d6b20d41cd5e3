using Ha.Hocon;
using Ha.InformationBase.Keys;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.ConfigFile;

/// <summary>Warns about settings that expose more than their author expects: secrets inside longer values, and
/// enable-acl without any role.</summary>
internal static class ExposureChecks
{
    private const string Fix = "store the whole value with 'ha secret set NAME', and write \"secret://NAME\" here";

    public static void Check(Configuration configuration, DiagnosticList diagnostics)
    {
        foreach (var resource in configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates))
        {
            var sets = (resource as Primitive)?.Parameters ?? (resource as Template)?.Parameters ?? [];
            foreach (var pair in sets.SelectMany(set => set.Values)
                .Where(pair => !SecretChecks.IsSecret(pair.Name) && EmbeddedSecrets.AreIn(pair.Value ?? "")))
            {
                diagnostics.PrivateWarning(
                    "HA2104", At(pair.Origin), $"the parameter {pair.Name} of '{resource.Id}' contains a password or token in plain text", Fix);
            }
        }

        foreach (var alert in configuration.Alerts.Where(
            alert => alert.Recipients.Concat(alert.Parameters.Select(pair => pair.Value)).Any(EmbeddedSecrets.AreIn)))
        {
            diagnostics.PrivateWarning(
                "HA2104", At(alert.Origin), $"a recipient or parameter of alert '{alert.Id}' contains a password or token in plain text", Fix);
        }

        OptionKey[] roles = [OptionKeys.AccessAdmins, OptionKeys.AccessOperators, OptionKeys.AccessViewers];
        if (OptionKeys.EnableAcl.Find(configuration) is { } acl && BooleanText.IsTrue(acl.Value)
            && roles.All(role => string.IsNullOrWhiteSpace(role.TextOf(configuration))))
        {
            diagnostics.Warning(
                "HA2103", At(acl.Origin), "enable-acl has no effect (Pacemaker's ACLs are not supported), so every member of the Unix group haclient has full access to the cluster",
                "to limit access, list users in the cluster options access-admins, access-operators and access-viewers");
        }
    }

    private static Position At(Origin origin) => new(origin.File ?? "", origin.Line, origin.Column);
}
