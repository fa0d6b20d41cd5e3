namespace Ha.InformationBase.Model;

/// <summary>Gives a new MariaDB or MySQL resource a replication password, if its file names none.</summary>
/// <remarks>The configuration gets a reference, and the daemon that commits it creates the secret. An existing resource
/// gets none, because its servers have the user already. With corosync, nodes share no secrets.</remarks>
public static class GeneratedPasswords
{
    private const string Parameter = "replication_password";

    /// <summary>True for a resource whose replication user has no password.</summary>
    public static bool IsMissing(Configuration configuration, string id) =>
        ResourceIndex.PathTo(configuration, id) is [Primitive own, ..]
        && configuration.WithTemplate(own) is { Agent: { Class: "ha", Type: "mariadb" } } whole
        && whole.Parameters.FindFirst(Parameter) is null;

    /// <summary>Adds the references that the file's resources get or have got.</summary>
    public static Configuration AddTo(Configuration present, Configuration file) => Changed(
        file,
        one => IsMissing(file, one.Id) && MemberList.Of(present) is not null
            && ResourceIndex.PathTo(present, one.Id) is var path && (path is [] || Refers(path[0])),
        one => one.Parameters is [{ Rule: null } first, ..]
            ? one.Parameters.SetItem(0, first with { Values = first.Values.Add(PairOf(one)) })
            : one.Parameters.Add(AttributeSet.Of($"{one.Id}-params", [PairOf(one)])));

    /// <summary>Adds only the references that the cluster has already, whose secrets therefore exist.</summary>
    public static Configuration AddExistingTo(Configuration present, Configuration file)
    {
        var all = AddTo(present, file);
        return Without(all, [.. NamesIn(all).Except(NamesIn(present)).Except(NamesIn(file))]);
    }

    /// <summary>Returns the names of the generated secrets that a configuration refers to.</summary>
    public static IEnumerable<string> NamesIn(Configuration configuration) =>
        configuration.Resources.SelectMany(ResourceTree.Of).Where(Refers).Select(NameOf);

    /// <summary>Removes the references to some of those secrets.</summary>
    public static Configuration Without(Configuration configuration, IReadOnlyCollection<string> names) => Changed(
        configuration, one => names.Contains(NameOf(one)),
        one => [.. one.Parameters.Select(
            set => set with { Values = [.. set.Values.Where(pair => pair.Name != Parameter)] })]);

    private static string NameOf(Resource resource) => $"{resource.Id}.{Parameter}";

    private static NameValue PairOf(Resource resource) => new(Parameter, $"secret://{NameOf(resource)}", resource.Origin);

    private static bool Refers(Resource resource) => resource.Parameters.FindFirst(Parameter) == PairOf(resource);

    private static Configuration Changed(
        Configuration configuration, Func<Resource, bool> isAffected,
        Func<Resource, ValueList<AttributeSet>> parametersOf) => configuration with
        {
            Resources = ResourceTree.Map(
                configuration.Resources, one => isAffected(one) ? one with { Parameters = parametersOf(one) } : one),
        };
}
