namespace Ha.Lab.Tests;

/// <summary>The recipes of <c>ha init</c>, run by the scripts in manual/ on three Debian hosts.</summary>
public sealed class RecipeTests
{
    [Fact, Requires(Need.Lab, Need.ManualHosts), Trait("Tier", "full/manual")]
    public void Each_recipe_runs_and_survives_the_fencing_of_its_node() => ManualTests.Play("recipes");

    [Fact, Requires(Need.Lab, Need.GuestHosts), Trait("Tier", "full/manual")]
    public void A_container_fails_over_and_a_virtual_machine_migrates() => ManualTests.Play("guests");
}
