using Ha.Planner;

// Avoid Console.Out and Console.Error, which spend startup time detecting the console encoding.
using var output = PlanCommand.Writer(Console.OpenStandardOutput());
using var error = PlanCommand.Writer(Console.OpenStandardError());
return PlanCommand.Run(args, output, error);
