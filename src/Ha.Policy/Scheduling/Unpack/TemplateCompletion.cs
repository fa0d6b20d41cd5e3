using Ha.InformationBase.Model;
using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Unpack;

/// <summary>Merges primitives with their templates. Source: Pacemaker Explained, "Reusing parts of the
/// configuration".</summary>
internal static class TemplateCompletion
{
    /// <summary>Returns the primitive merged with its template. The primitive's attribute sets come last, so they take
    /// precedence. Its operations replace those of the template that have the same name and role.</summary>
    public static Primitive Complete(Primitive primitive, Dictionary<string, Template> templates)
    {
        if (primitive.TemplateId is null || !templates.TryGetValue(primitive.TemplateId, out var template))
        {
            return primitive;
        }

        var own = primitive.Operations.Select(KeyOf).ToHashSet(StringComparer.Ordinal);
        return primitive with
        {
            Agent = primitive.Agent ?? template.Agent,
            Meta = template.Meta.AddRange(primitive.Meta),
            Parameters = template.Parameters.AddRange(primitive.Parameters),
            Utilization = template.Utilization.AddRange(primitive.Utilization),
            Attributes = ValueMap<string>.Of(template.Attributes.Concat(primitive.Attributes)),
            Operations = primitive.Operations
                .Concat(template.Operations.Where(operation => !own.Contains(KeyOf(operation))))
                .ToValueList(),
        };
    }

    private static string KeyOf(OperationDefinition operation)
    {
        var role = ValueText.RoleOf(operation.Attributes.GetValueOrDefault("role"));
        return $"{operation.Name}-{(role is Role.Started or Role.Unpromoted ? Role.Unknown : role)}";
    }
}
