"""The entry point: turns the command line into a plan, and runs it."""

import signal
import sys

from runner import times
from runner.changes import GitError
from runner.errors import UsageError
from runner.plan import Plan, plan_for
from runner.report import Report
from runner.run import Run
from runner.stage import terminate_commands
from runner.tiers import areas, read_suites

USAGE = """usage: ./test [NAME | unit | lint | --fast | --runner | --update-times | full|release [AREA] [OPTION...]]

  ./test NAME            Run the tests whose full name contains NAME. Build only their projects.
  ./test unit            Run the unit tests. Needs no root and installs nothing.
  ./test lint            Lint Python, shell and JavaScript.
  ./test                 Run the gate: lint, unit, system, browser, simulation and lab tests. Needs root.
  ./test --fast          Run the gate without the package and the lab.
  ./test --runner        Run the tests of this runner.
  ./test --update-times  Write the times that were measured in this checkout to tests/times.txt.
  ./test full            Run the gate and these areas: {full}.
  ./test release         Run the same, and then these areas: {release}.
  ./test full AREA       Run one area of either tier.

Options of ./test full and ./test release:
  --changed COMMIT       Run the gate, and the areas that the changes since COMMIT affect.
  --shard I/N            Divide the gate and the areas into N shards of similar duration, and run shard I.
  --no-gate              Leave out the gate.
  --package FILE         Test this Debian package instead of building one.
  --slots N              Run N clusters at once. The default is two for each core.
  --resume               Keep each earlier result that no later change affects, and run the other jobs.
  --retry-failed         With --resume, also run the jobs that failed.
  --list                 Print what would run and why, and run nothing.

See docs/testing.md."""


def main(arguments: list[str]) -> int:
    if {"-h", "--help"} & set(arguments):
        suites = read_suites()
        full = areas([suite for suite in suites if not suite.is_release])
        release = areas([suite for suite in suites if suite.is_release])
        print(USAGE.format(full=", ".join(full), release=", ".join(release)))
        return 0
    try:
        if arguments == ["--update-times"]:
            print(*times.update_table(), "Updated tests/times.txt.", sep="\n")
            return 0
        plan = plan_for(arguments)
    except (UsageError, GitError) as error:
        print(error, file=sys.stderr)
        return 64
    for line in plan.explanation:
        print(line)
    return 0 if plan.only_lists else _run(plan)


def _run(plan: Plan) -> int:
    # A background job inherits SIGINT as ignored, and tests stop their child processes with it. Installing a handler
    # here gives the children the default action again.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # Background jobs are detached from the terminal, so a hangup does not reach them. Under nohup it stays ignored.
    if signal.getsignal(signal.SIGHUP) == signal.SIG_DFL:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    report = Report()
    try:
        Run(plan, report).execute()
    except KeyboardInterrupt:
        # A second signal would end the cleanup early. timeout(1) sends one to the process, and one to its group.
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)
        if plan.progress:
            plan.progress.close()
        terminate_commands()
        print("\nInterrupted.")
        return 130
    return report.finish()
