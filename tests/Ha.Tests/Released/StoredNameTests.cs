using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Ha.InformationBase.Model;
using Ha.Tests.Tidy;

namespace Ha.Tests.Released;

/// <summary>Pins the C# names that are formats. CibCodec writes type and property names to the log and to other nodes,
/// and the JSON serializers derive field names from properties. Renaming one of them breaks upgrades or clients.
/// </summary>
public sealed class StoredNameTests
{
    private static readonly string[] s_jsonAssemblies = ["Ha.Api", "Ha.Cli", "Ha.History", "Ha.Vrrp", "Ha.Daemon"];

    [Theory, InlineData("adef640"), InlineData("33feb6f")]
    public void Every_name_that_a_release_wrote_to_the_log_still_exists(string release) =>
        AssertContainsAll($"{release}/cib-names.txt", CibNames());

    // 1.1.0 rejects a field or type that it does not know, so this build may not have more either.
    [Fact]
    public void The_log_has_exactly_the_names_of_156496b() =>
        Assert.Equal(Recorded("156496b/cib-names.txt"), CibNames().Distinct().Order(StringComparer.Ordinal));

    [Theory, InlineData("156496b")]
    public void Every_JSON_field_of_a_release_still_exists(string release) =>
        AssertContainsAll($"{release}/json-fields.txt", JsonFields());

    [Fact]
    public void The_attributes_through_which_nodes_coordinate_keep_their_names() => Assert.Equal(
        ["#alerts-told", "#ha-watchdog", "later#"],
        (string[])[CibChange.AlertCursorAttribute, WatchdogPromise.Attribute, DampenedValues.Prefix]);

    private static string[] Recorded(string file) =>
        File.ReadAllLines(Path.Combine(SourceTree.Root, "tests/Ha.Tests/Released", file));

    private static void AssertContainsAll(string file, IEnumerable<string> present)
    {
        var released = Recorded(file);
        Assert.NotEmpty(released);
        Assert.Empty(released.Except(present, StringComparer.Ordinal));
    }

    // One line for each stored property, each polymorphic type name, and each enum value (stored as its number).
    private static IEnumerable<string> CibNames()
    {
        var seen = new HashSet<Type>();
        var queue = new Queue<Type>([typeof(Cib), typeof(CibChange)]);
        while (queue.TryDequeue(out var type))
        {
            type.GetGenericArguments().ToList().ForEach(queue.Enqueue);
            if (type.Assembly != typeof(Cib).Assembly || type.IsAssignableTo(typeof(IEnumerable)) || !seen.Add(type))
            {
                continue;
            }

            foreach (var derived in type.Assembly.GetTypes().Where(other => other.BaseType == type))
            {
                yield return $"{derived.Name} is {type.Name}";
                queue.Enqueue(derived);
            }

            foreach (var value in type.IsEnum ? Enum.GetValues(type) : Array.Empty<object>())
            {
                yield return $"{type.Name}.{value} = {Convert.ToInt64(value, CultureInfo.InvariantCulture)}";
            }

            foreach (var property in type.GetProperties().Where(property => property.SetMethod is { IsStatic: false }))
            {
                yield return $"{type.Name}.{property.Name}";
                queue.Enqueue(property.PropertyType);
            }
        }
    }

    // One line for each field, as a path from its document. A document is identified by its schema where it has one.
    private static IEnumerable<string> JsonFields() =>
        from type in s_jsonAssemblies.SelectMany(name => Assembly.Load(name).GetTypes())
        where type.IsSubclassOf(typeof(JsonSerializerContext))
        let context = (JsonSerializerContext)type.GetProperty("Default")!.GetValue(null)!
        from attribute in type.GetCustomAttributesData()
        where attribute.AttributeType == typeof(JsonSerializableAttribute)
        let root = (Type)attribute.ConstructorArguments[0].Value!
        from path in Paths(context, root, [])
        select $"{SchemaOf(root)} {path}";

    private static string SchemaOf(Type root) =>
        root.GetProperty("Schema") is { } schema && root.GetConstructor([]) is { } create
            ? $"{schema.GetValue(create.Invoke(null))}" : "-";

    private static IEnumerable<string> Paths(JsonSerializerContext context, Type type, Type[] parents) =>
        context.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type) switch
        {
            _ when parents.Contains(type) => [],
            { Kind: JsonTypeInfoKind.Object } info => info.Properties.SelectMany(property =>
                Paths(context, property.PropertyType, [.. parents, type]).Prepend("")
                    .Select(rest => $".{property.Name}{rest}")),
            { ElementType: { } element } => Paths(context, element, parents).Select(rest => $"[]{rest}"),
            _ => [],
        };
}
