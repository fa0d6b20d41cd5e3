using Ha.Hocon;
using Ha.InformationBase.Checks;
using Ha.InformationBase.ConfigFile;

namespace Ha.InformationBase.Model;

/// <summary>Formats the differences between two configurations as lines in a stable order: + for added, - for removed
/// and ~ for changed.</summary>
public static class ConfigurationDiff
{
    // The width of the path column. A longer path shifts only its own value to the right.
    private const int PathColumns = 42;

    /// <summary>Returns the differences, sorted by path. An added or removed object takes one line, and secrets are
    /// masked.</summary>
    public static ValueList<string> Of(Configuration before, Configuration after)
    {
        var lines = new List<(string Path, string Line)>();
        Compare(lines, "", FencingKeys.In(ConfigurationTree.Of(before)), FencingKeys.In(ConfigurationTree.Of(after)));
        return lines.OrderBy(line => line.Path, StringComparer.Ordinal).Select(line => line.Line).ToValueList();
    }

    /// <summary>Also returns the <see cref="AgentDefaults"/> that begin to apply, and the default operations that change
    /// although their resource does not, as after an upgrade of ha or of an agent. Both configurations must have been
    /// completed from the agents' metadata.</summary>
    public static ValueList<string> WithDefaults(Configuration before, Configuration after)
    {
        static IEnumerable<Primitive> All(Configuration one) =>
            one.Resources.SelectMany(ResourceTree.Of).OfType<Primitive>();

        static string DefaultsOf(Primitive primitive) => string.Join(", ", primitive.Operations
            .Where(DefaultMonitors.IsDefault)
            .Select(one => one.Name + (one.Interval > TimeSpan.Zero ? $" every {HoconUnits.Show(one.Interval)}" : "")
                + (one.Attributes.GetValueOrDefault("timeout") is { } timeout ? $" timeout {timeout}" : ""))
            .DefaultIfEmpty("built in"));

        var lines = Of(before, after);
        var edited = lines.Select(line => string.Join('.', line.Split(' ')[1].Split('.').Take(2))).ToHashSet();
        return
        [
            .. lines,
            .. from old in All(before)
               join next in All(after) on old.Id equals next.Id
               let path = PathOf(next)
               where !edited.Contains(path) && DefaultsOf(old) != DefaultsOf(next)
               select $"~ {$"{path}.op (defaults)",-PathColumns} {DefaultsOf(old)} → {DefaultsOf(next)}",
            .. from next in All(after)
               from added in NewDefaults(before, after, next)
               select $"+ {$"{PathOf(next)}.params.{added.Key}",-PathColumns} {added.Value} (default)",
        ];
    }

    private static string PathOf(Primitive primitive) =>
        $"{(primitive.IsFencingDevice ? "fencing" : "resources")}.{HoconWriter.Key(primitive.Id)}";

    // A file need not list the nodes, so those of the cluster count for both.
    private static IEnumerable<KeyValuePair<string, string>> NewDefaults(
        Configuration before, Configuration after, Primitive next)
    {
        var inCluster = before.Nodes.IsEmpty
            ? after : after with { Nodes = before.Nodes, Properties = before.Properties };
        return AgentDefaults.Of(inCluster, next).Except(ResourceIndex.PathTo(before, next.Id) is [Primitive old, ..]
            ? AgentDefaults.Of(before, old) : default);
    }

    private static void Compare(
        List<(string Path, string Line)> lines, string path, HoconObject before, HoconObject after)
    {
        foreach (
            var name in before.Fields.Concat(after.Fields).Select(field => field.Name).Distinct(StringComparer.Ordinal))
        {
            var inner = path.Length == 0 ? HoconWriter.Key(name) : $"{path}.{HoconWriter.Key(name)}";
            var isSection = path.Length == 0 || inner is "constraints.location" or "constraints.colocation"
                or "constraints.order" or "constraints.ticket" or "cluster.properties";
            var was = before.Get(name) ?? (isSection && after.Get(name) is HoconObject ? HoconWriter.Object([]) : null);
            var next = after.Get(name) ?? (isSection && was is HoconObject ? HoconWriter.Object([]) : null);
            if (was is HoconObject left && next is HoconObject right && name != FencingKeys.TargetMap)
            {
                Compare(lines, inner, left, right);
            }
            else
            {
                Put(lines, name, inner, was, next);
            }
        }
    }

    private static void Put(
        List<(string Path, string Line)> lines, string name, string path, HoconValue? was, HoconValue? next)
    {
        var (column, isCheck) = (path.PadRight(PathColumns), path.EndsWith($".check.{name}", StringComparison.Ordinal));
        string Show(HoconValue value) => HoconWriter.Line(Masked(name, value, isCheck));
        if (was is null && next is not null)
        {
            lines.Add((path, $"+ {column} {Show(next)}"));
        }
        else if (was is not null && next is null)
        {
            lines.Add((path, $"- {column} {Show(was)}"));
        }
        else if (was is not null && next is not null && HoconWriter.Line(was) != HoconWriter.Line(next))
        {
            lines.Add((path, $"~ {column} {Show(was)} → {Show(next)}"));
        }
    }

    private static HoconValue Masked(string name, HoconValue value, bool isCheck) => value switch
    {
        HoconObject body =>
            HoconWriter.Object(body.Fields.Select(one => (one.Name, Masked(one.Name, one.Value, name == "check")))),
        HoconScalar scalar when SecretChecks.IsSecret(name) && !SecretChecks.IsReference(scalar.Text) =>
            HoconWriter.Text("*****"),
        _ when name == "command" && (value is HoconArray || isCheck) => CommandSecrets.Masked(name, value),
        HoconScalar scalar when SecretChecks.Masked(name, scalar.Text) is var shown && shown != scalar.Text =>
            HoconWriter.Text(shown),
        HoconArray list when name == "recipients" => HoconWriter.List(
            list.Items.Select(item => HoconWriter.Text(EmbeddedSecrets.HostOnly(item.AsText() ?? "")))),
        HoconArray list when EmbeddedSecrets.AreIn(HoconWriter.Line(list)) => HoconWriter.Text("*****"),
        _ => value,
    };
}
