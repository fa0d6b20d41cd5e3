namespace Ha.Page.Tests;

/// <summary>A small cluster for tests that need no particular one.</summary>
internal static class Shop
{
    public const string Configuration = """
        cluster { name = shop }
        nodes { alpha { id = 1 }, beta { id = 2 }, gamma { id = 3 } }
        rsc-defaults { resource-stickiness = 100 }
        fencing { power { agent = fence_lab, targets = [alpha, beta, gamma], params { password = hunter2 } } }
        resources {
          vip { agent = "ocf:lab:vip", params { ip = 192.0.2.10 } }
          app { agent = "ocf:lab:app", params { port = 8080 } }
        }
        groups { www { members = [vip, app] } }
        """;

    public static string With(string from, string to) => Configuration.Replace(from, to, StringComparison.Ordinal);
}
