namespace Ha.Lab.Tests;

/// <summary>The recipes of <c>ha init</c>, run by manual/recipes.txt on three Debian hosts.</summary>
public sealed class RecipeTests
{
    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/manual")]
    public void Each_recipe_runs_and_survives_the_fencing_of_its_node() => ManualTests.Play("recipes");
}
