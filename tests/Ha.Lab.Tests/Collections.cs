// For "./test NAME". The tiers run one test at a time in each process, and several processes side by side.
[assembly: CollectionBehavior(MaxParallelThreads = 2)]

namespace Ha.Lab.Tests
{
    /// <summary>Tests that change the environment of their process, or the build that other tests use.</summary>
    [CollectionDefinition("alone", DisableParallelization = true)]
    public sealed class Alone;
}
