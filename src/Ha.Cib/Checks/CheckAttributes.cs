using System.Text.RegularExpressions;
using Ha.Hocon;
using Ha.InformationBase.ConfigFile;
using Ha.InformationBase.Model;

namespace Ha.InformationBase.Checks;

/// <summary>Stores a resource's <c>check</c> and <c>same-files</c> in meta attributes, as HOCON text on one line. Only
/// a template passes them on.</summary>
public static partial class CheckAttributes
{
    private const string Check = "check", Files = "same-files";
    private const int MaxFiles = 32;

    private static readonly string[] s_names = [Check, Files];
    private static readonly ResourceCache<ValueMap<ServiceCheck>> s_checks = new(Collect);

    /// <summary>Returns the enabled checks, by the IDs of their primitives.</summary>
    public static ValueMap<ServiceCheck> Of(Configuration configuration) => s_checks.Of(configuration);

    /// <summary>Returns the listed files of a primitive that its template has completed.</summary>
    public static ValueList<string> FilesOf(Primitive primitive) => primitive.Meta.FindFirst(Files) is null
        ? [] : ScopeOf(primitive).Texts(Files).Where(IsAbsolute).Take(MaxFiles).ToValueList();

    /// <summary>Gives each new script check of a file the user nobody, unless it names one. A resource whose script
    /// check is stored without a user keeps the host's default, because its script may need root.</summary>
    public static Configuration WithUsers(Configuration present, Configuration file)
    {
        static bool LacksUser(Resource resource) => resource.Meta.FindFirst(Check) is not null
            && CheckIn(ScopeOf(resource)) is { Command.IsEmpty: false, User: "" };
        var old = present.Resources.SelectMany(ResourceTree.Of).Concat(present.Templates).Where(LacksUser)
            .Select(one => one.Id).ToHashSet(StringComparer.Ordinal);
        Resource Completed(Resource resource) => !LacksUser(resource) || old.Contains(resource.Id)
            ? resource : resource with { Meta = [.. resource.Meta.Select(WithUser)] };
        return file with
        {
            Resources = ResourceTree.Map(file.Resources, Completed),
            Templates = [.. file.Templates.Select(Completed).Cast<Template>()],
        };
    }

    /// <summary>Validates both settings of a resource in a file, and returns their attributes.</summary>
    internal static IEnumerable<NameValue> Read(FileScope resource)
    {
        if (resource.Raw(Check) is HoconObject)
        {
            CheckMistakes.RefuseCommandLine(resource.Object(Check)!);
        }

        _ = CheckIn(resource);
        if (resource.Texts(Files) is var files && (files.Count > MaxFiles || !files.All(IsAbsolute)))
        {
            SectionValues.ReportError(resource, Files, $"{resource.Join(Files)} has a relative path, or too many", $"list at most {MaxFiles} paths that start with /");
        }
        else if (files.FirstOrDefault(path => SeveralPaths().IsMatch(path)) is { } several)
        {
            SectionValues.ReportInvalid(resource, Files, several, "make each path a list item of its own");
        }
        else if (files.FirstOrDefault(path => UnsupportedPattern().IsMatch(path)) is { } pattern)
        {
            SectionValues.ReportInvalid(resource, Files, pattern, "use only * and ?, and only in the last part of the path, or name the directory");
        }

        return from field in resource.Fields
               where s_names.Contains(field.Name) && field.Value is not HoconScalar { IsNull: true }
               let value = field.Name == Files ? HoconWriter.List(files.Select(HoconWriter.Text))
                   : CheckForms.Stored(Check, field.Value)
               orderby field.Name == Files
               select new NameValue(field.Name, SectionValues.OneLine(value), FileScope.OriginOf(field.At));
    }

    /// <summary>Refuses an attribute that was written as such, and would have no effect.</summary>
    internal static void Validate(Configuration configuration, DiagnosticList diagnostics)
    {
        var unusable = configuration.Resources.SelectMany(ResourceTree.Of).Concat(configuration.Templates)
            .Where(one => StoredIn(one.Meta).Any() && !IsUsable(one)).SelectMany(one => one.Meta);
        foreach (var pair in diagnostics.HasErrors ? [] : StoredIn(unusable.Concat(configuration.ResourceDefaults)))
        {
            diagnostics.Error(
                "HA2011", new Position(pair.Origin.File ?? "", pair.Origin.Line, pair.Origin.Column),
                $"the meta attribute '{pair.Name}' is not valid here", $"write the setting '{pair.Name}' in a resource, beside its agent");
        }
    }

    /// <summary>Returns the stored settings in the form that they have in a file.</summary>
    internal static IEnumerable<(string Name, HoconValue Value)> FieldsOf(ValueList<AttributeSet> meta) =>
        from name in s_names
        let text = MaintenanceRules.FirstValue(meta, name)
        let value = text is null ? null : HoconDocument.ParseText(text).Root
        where value is not null
        select (name, value);

    internal static ValueList<AttributeSet> Without(ValueList<AttributeSet> meta) => meta
        .Select(set => set with { Values = set.Values.Where(pair => !s_names.Contains(pair.Name)).ToValueList() })
        .ToValueList();

    private static AttributeSet WithUser(AttributeSet set) => set with { Values = [.. set.Values.Select(WithUser)] };

    private static NameValue WithUser(NameValue pair) =>
        pair.Name == Check && HoconDocument.ParseText(pair.Value ?? "").Root is HoconObject body
            ? pair with
            {
                Value = SectionValues.OneLine(HoconWriter.Object(body.Fields.Where(field => field.Name != "user")
                    .Select(field => (field.Name, field.Value)).Append(("user", HoconWriter.Text("nobody"))))),
            }
            : pair;

    private static IEnumerable<NameValue> StoredIn(IEnumerable<AttributeSet> meta) =>
        meta.SelectMany(set => set.Values).Where(pair => s_names.Contains(pair.Name));

    private static bool IsUsable(Resource resource) => resource is Template or Primitive { IsFencingDevice: false }
        && ScopeOf(resource) is var scope && Read(scope).Count() == StoredIn(resource.Meta).Count()
        && !scope.Diagnostics.HasErrors;

    private static ValueMap<ServiceCheck> Collect(Configuration configuration) => ValueMap<ServiceCheck>.Of(
        from primitive in configuration.Resources.SelectMany(ResourceTree.PrimitivesOutsideBundles)
            .Select(configuration.WithTemplate)
        where primitive.Meta.FindFirst(Check) is not null
        let scope = ScopeOf(primitive)
        let check = CheckIn(scope)
        where check is not null && !scope.Diagnostics.HasErrors
        select KeyValuePair.Create(primitive.Id, check));

    private static ServiceCheck? CheckIn(FileScope resource) =>
        resource.Object(Check) is { } body ? CheckReader.OfResource(body) : null;

    private static FileScope ScopeOf(Resource resource) =>
        new(HoconWriter.Object(FieldsOf(resource.Meta)), resource.Id, new ReadContext());

    private static bool IsAbsolute(string path) => path.StartsWith('/') && !path.Contains('\0');

    [GeneratedRegex(@"[\s,;]/")]
    private static partial Regex SeveralPaths();

    [GeneratedRegex(@"[*?].*/|\*\*|\{[^{}]*,[^{}]*\}")]
    private static partial Regex UnsupportedPattern();
}
