using Ha.InformationBase.Model;

namespace Ha.Patched.Tests;

/// <summary>Looks for planted bugs outside of the test runner, by hand: bugs MOST [NAME ...] says how many seeds it
/// takes to find each, and hunt BUG MOST KIND,KIND,... plays only seeds with those faults.</summary>
internal static class Program
{
    private static int Main(string[] arguments)
    {
        switch (arguments)
        {
            case ["bugs", var most, .. var names]:
                return PlantedBugTable.Print(int.Parse(most, null), names);
            case ["hunt", var bug, var most, var kinds]:
                return PlantedBugTable.PrintHunt(Enum.Parse<PlantedBug>(bug), int.Parse(most, null), kinds);
            default:
                Console.Error.WriteLine("usage: bugs MOST [NAME ...], or hunt BUG MOST KIND,KIND,...");
                return 64;
        }
    }
}
