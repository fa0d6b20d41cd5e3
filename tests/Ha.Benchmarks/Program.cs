using Ha.Benchmarks.Fuzz;
using Ha.Benchmarks.Speed;
using Ha.Benchmarks.Vrrp;

return args switch
{
#if PATCHED
    ["fuzz", .. var rest] => FuzzCommand.Run(rest),
#endif
    ["properties", .. var rest] => PropertyCommand.Run(rest),
    ["mutations", .. var rest] => MutationCommand.Run(rest),
    ["speed", .. var rest] => SpeedCommand.Run(rest),
    ["vrrp", .. var rest] => VrrpCommand.Run(rest),
    _ => Usage(),
};

static int Usage()
{
    // It asks our planner by earlier rules, too, which the program has no more.
    Console.Error.WriteLine("usage, built with -c Patched:");
    Console.Error.WriteLine("       fuzz [--first SEED] [--count N] [--file CIB] [--again DIR] [--out DIR]");
    Console.Error.WriteLine("            [--endless CIB] [--shrink] [--tell] [--plain | --kind A,B]");
    Console.Error.WriteLine("with -c Release:");
    Console.Error.WriteLine("       properties [--first SEED] [--count N]");
    Console.Error.WriteLine("       mutations [--first SEED] [--count N]");
    Console.Error.WriteLine("       speed [--program PATH-OF-HA] [--runs N] "
        + "[--patience SECONDS] [--from PRIMITIVES] [--up-to PRIMITIVES] [--stages] [--write DIR]");
    Console.Error.WriteLine("       vrrp [--count N]");
    return 64;
}
