"""The entry point: runs the stages of a plan in order."""

import signal
import sys
from functools import partial

from runner import prepare
from runner.execute import run_tests
from runner.lint import lint
from runner.plan import Plan, UsageError, plan_for
from runner.progress import Progress
from runner.queues import run_areas
from runner.report import Report
from runner.stage import terminate_commands
from runner.tiers import LAB_PROJECT, Suite, areas

USAGE = """usage: ./test [NAME | unit | lint | --fast | full [AREA | --resume]]

  ./test NAME        Run the tests whose full name contains NAME. Build only their projects.
  ./test unit        Run the unit tests. Needs no root and installs nothing.
  ./test lint        Lint Python, shell and JavaScript.
  ./test             Run the gate: lint, unit, system, browser, simulation and lab tests. Needs root.
  ./test --fast      Run the gate without the package and the lab.
  ./test full        Run the gate and every area. A skipped test counts as a failure.
  ./test full AREA   Run one area: {areas}.

  ./test full --resume continues an interrupted run of the same commit. Finished suites keep their results.

See docs/testing.md."""


def main(arguments: list[str]) -> int:
    if arguments in (["-h"], ["--help"]):
        print(USAGE.format(areas=", ".join(areas())))
        return 0
    try:
        plan = plan_for(arguments)
    except UsageError as error:
        print(error, file=sys.stderr)
        return 64

    progress = Progress() if plan.areas else None
    if plan.resumes and not (progress and progress.load()):
        print("Cannot resume: the last full run was not of this commit, or files have changed.", file=sys.stderr)
        print("Run ./test full.", file=sys.stderr)
        return 64

    # A background job inherits SIGINT as ignored, and tests stop their child processes with it. Installing a handler
    # here gives the children the default action again.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # Background suites are detached from the terminal, so a hangup does not reach them. Under nohup it stays ignored.
    if signal.getsignal(signal.SIGHUP) == signal.SIG_DFL:
        signal.signal(signal.SIGHUP, signal.default_int_handler)
    report = Report()
    try:
        _run(plan, report, progress)
    except KeyboardInterrupt:
        if progress:
            progress.close()
        terminate_commands()
        print("\nInterrupted.")
        return 130
    return report.finish()


def _run(plan: Plan, report: Report, progress: Progress | None) -> None:
    if plan.lints:
        report.stage("lint", partial(lint, skips_fail=plan.skips_fail))
    if plan.builds and not report.stage("build", partial(prepare.build, targets=plan.builds)):
        return

    installed: set[str] = set()
    has_package: bool | None = None

    def prepare_for(suite: Suite) -> bool:
        """Returns whether the suite is to run."""
        nonlocal has_package
        if progress and (earlier := progress.finished(suite.name)):
            report.adopt(earlier)
            return False
        # The unit tier is the first part of the gate, and some of its tests are skipped without the gate's libraries.
        tier = "gate" if suite.tier == "unit" else suite.tier
        if plan.installs and tier in prepare.DEBIAN_PACKAGES and tier not in installed:
            installed.add(tier)
            report.stage(f"install for {tier}", partial(prepare.install, tier=tier))
        if not plan.packages or suite.project != LAB_PROJECT:
            return True
        if has_package is None:
            has_package = report.stage("package", prepare.package)
        return has_package

    def run(suite: Suite) -> None:
        work = partial(
            run_tests,
            project=suite.project,
            test_filter=suite.filter,
            repeat_commands=report.repeat_commands,
            skips_fail=plan.skips_fail,
        )
        report.stage(suite.name, work, progress.record if progress else None)

    for suite in plan.suites:
        if prepare_for(suite):
            run(suite)
    run_areas([suite for suite in plan.areas if prepare_for(suite)], run)
