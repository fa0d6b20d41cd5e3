using Ha.Hocon;
using Ha.Resources.Checks;

namespace Ha.Tests.Readiness;

/// <summary>Which commands may run as root. Any user can modify the directory APP, and only its owner OWN.</summary>
public sealed class ScriptSecurityTests : IDisposable
{
    private readonly string _own = Directory.CreateTempSubdirectory("ha-security").FullName;

    public ScriptSecurityTests()
    {
        Directory.CreateDirectory($"{_own}/app/data");
        File.SetUnixFileMode($"{_own}/app", (UnixFileMode)Convert.ToInt32("777", 8));
        Write("APP/health", "#!/bin/sh\n", "755");
        Write("APP/health.py", "", "644");
        Write("APP/plain", "exit 0\n", "644");
        Write("APP/data/state", "ok\n", "644");
        Write("OWN/wrapper", "#!/bin/sh\nexec \"$@\"\n", "755");
        Write("OWN/unknown", "\u007fELF\0", "755");
    }

    public void Dispose() => Directory.Delete(_own, recursive: true);

    [Theory]
    [InlineData("APP/health"), InlineData("APP/missing"), InlineData("/bin/sh,APP/plain")]
    [InlineData("/usr/bin/timeout,15,APP/health"), InlineData("/usr/bin/timeout,15,APP/missing")]
    [InlineData("/usr/bin/env,nice,-n,5,sh,APP/plain"), InlineData("/usr/bin/env,-C,APP/data,../health")]
    [InlineData("/usr/bin/env,PATH=APP/data:/bin,health"), InlineData("/usr/bin/env,PYTHONPATH=APP,OWN/unknown")]
    [InlineData("/bin/sh,-c,APP/health now"), InlineData("/bin/sh,-c,test -e /x && 'APP/plain'")]
    [InlineData("/bin/sh,-c,cd APP; ./health"), InlineData("/bin/sh,-c,test \"$(APP/health)\" = ok")]
    [InlineData("/bin/sh,-c,sh < APP/plain"), InlineData("/bin/sh,-c,cat APP/health | sh")]
    [InlineData("OWN/unknown,-f,APP/plain"), InlineData("OWN/unknown,--file=APP/plain"), InlineData("OWN/unknown,-IAPP")]
    [InlineData("OWN/wrapper,APP/health"), InlineData("OWN/wrapper,test,APP/health.py")]
    [InlineData("/usr/bin/sudo,APP/health,-u,nobody"), InlineData("/bin/su,root,-c,APP/health")]
    public void A_command_that_may_run_code_of_another_user_is_refused(string command) =>
        Assert.Equal($"{_own}/app can be modified by any user", Problem(command));

    [Theory]
    [InlineData("/bin/true"), InlineData("/usr/bin/timeout,15,OWN/wrapper,true")]
    [InlineData("/usr/bin/test,-e,APP/data/state"), InlineData("/usr/bin/env,pgrep,-f,APP/health")]
    [InlineData("/bin/sh,-c,grep -q ok APP/data/state || OWN/unknown > APP/out 2>&1")]
    [InlineData("OWN/unknown,--socket=APP/shop.sock,APP/data,http://127.0.0.1APP/health,/dev/null")]
    [InlineData("OWN/wrapper,APP/data/state,APP,APP/missing")]
    [InlineData("/usr/sbin/runuser,-u,nobody,--,APP/health"), InlineData("/bin/su,nobody,-c,APP/health now")]
    [InlineData("/usr/bin/setpriv,--reuid=65534,APP/health")]
    public void A_command_that_only_reads_files_of_another_user_is_safe(string command) =>
        Assert.Null(Problem(command));

    [Theory]
    [InlineData("#!APP/python", false), InlineData("#! /usr/bin/env APP/health", false)]
    [InlineData("#!/usr/bin/env -S sh APP/plain", false), InlineData("#!OWN/wrapper APP/health", false)]
    [InlineData("#!/bin/sh\nexec timeout 5 APP/health \"$@\"", false), InlineData("#!/bin/sh\n. APP/plain", false)]
    [InlineData("#!/bin/sh\nDIR=APP\nif \"${DIR}/health\"; then :; fi", false)]
    [InlineData("#!/bin/sh\ncd APP && python3 health.py", false)]
    [InlineData("#!OWN/unknown\nsubprocess.run(['APP/health', 'now'])", false)]
    [InlineData("#!/bin/sh\n# It's not APP/health\nkill -0 $(cat APP/data/state) >> APP/health", true)]
    [InlineData("#!/bin/sh\nBIN=APP/health\npgrep -f $BIN && sudo -u nobody $BIN", true)]
    [InlineData("#!OWN/unknown\nopen('APP/data/state').read()", true), InlineData("#!OWN/script\nOWN/script", true)]
    public void A_script_is_judged_by_its_interpreter_and_by_what_it_runs(string text, bool isSafe)
    {
        Write("OWN/script", text + "\n", "755");
        Assert.All(
            ["OWN/script", "/usr/bin/timeout,5,OWN/script", "/bin/sh,-c,OWN/script now"],
            command => Assert.Equal(isSafe, Problem(command) is null));
    }

    private string? Problem(string command) =>
        ScriptSecurity.Problem(Real(command).Split(','), FileStat.Of(_own)!.Value.UserId);

    private string Real(string text) =>
        text.Replace("APP", "OWN/app", StringComparison.Ordinal).Replace("OWN", _own, StringComparison.Ordinal);

    private void Write(string path, string text, string mode)
    {
        File.WriteAllText(Real(path), Real(text));
        File.SetUnixFileMode(Real(path), (UnixFileMode)Convert.ToInt32(mode, 8));
    }
}
