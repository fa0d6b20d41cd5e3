using Ha.Policy.Scheduling.Model;

namespace Ha.Policy.Scheduling.Actions;

/// <summary>The scheduler stage that adds the implicit orderings of primitives, groups, clones and bundles.</summary>
internal static class InternalConstraints
{
    public static void Add(PolicyRun run)
    {
        foreach (var resource in run.Resources)
        {
            AddFor(run, resource);
        }
    }

    public static void AddFor(PolicyRun run, PolicyResource resource)
    {
        switch (resource.Kind)
        {
            case ResourceKind.Primitive:
                PrimitiveConstraints.Add(run, resource);
                break;
            case ResourceKind.Group:
                GroupConstraints.Add(run, resource);
                break;
            case ResourceKind.Clone:
                CloneConstraints.Add(run, resource);
                break;
            case ResourceKind.Bundle:
                BundleConstraints.Add(run, resource);
                break;
        }
    }

    public static void Order(
        PolicyRun run, PolicyResource first, string firstTask, PolicyResource then, string thenTask, OrderKind kind) =>
        ActionTable.Order(run, first, firstTask, then, thenTask, kind);
}
