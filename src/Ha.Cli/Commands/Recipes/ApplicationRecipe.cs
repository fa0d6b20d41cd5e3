namespace Ha.Cli.Commands.Recipes;

/// <summary>Generates the recipe application: a unit with a virtual IP and a directory on DRBD, on the node of the
/// PostgreSQL primary.</summary>
internal static class ApplicationRecipe
{
    public const string Name = "application";

    private static readonly string[] s_storageParameters = ["drbd_resource", "device", "nodes", "directory", "fstype"];

    /// <summary>Returns the request for the files, the address and the unit.</summary>
    public static RecipeRequest StorageOf(RecipeRequest request) => Part(request, "drbd", isStorage: true);

    /// <summary>Returns the resources and constraints, and adds the preparations to the draft.</summary>
    public static string Of(RecipeRequest request, RecipeDraft draft)
    {
        var (storage, database) = (StorageRecipes.Of(StorageOf(request), draft), Part(request, "postgresql", false));
        draft.Steps.AddRange(RecipeSteps.Of(database));
        draft.Steps.Add("Let the application connect to PostgreSQL at localhost, because it always runs on the primary's node.");
        return $$"""
            {{storage}}

            resources {
            {{RecipeFile.DatabaseResource(database, "db", draft)}}
            }

            {{RecipeFile.DatabaseClone("db")}}

            # The application and its files follow the primary. To move everything, run 'ha move db'.
            constraints {
              colocation.files-with-primary {
                rsc = drbd-clone, rsc-role = Promoted, with-rsc = db-clone, with-rsc-role = Promoted, score = INFINITY
              }
              order.promote-then-app { first = db-clone, first-action = promote, then = app, then-action = start }
            }
            """;
    }

    private static RecipeRequest Part(RecipeRequest request, string recipe, bool isStorage) => request with
    {
        Recipe = Recipe.All.Single(one => one.Name == recipe),
        Parameters = [.. request.Parameters.Where(one => s_storageParameters.Contains(one.Name) == isStorage)],
    };
}
