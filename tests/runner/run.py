"""Runs the stages of a plan in order."""

from concurrent.futures import Future
from functools import partial

from runner import prepare, queues, times
from runner.execute import run_tests
from runner.lint import lint
from runner.paths import ARTIFACTS
from runner.plan import Plan
from runner.report import Report
from runner.selftest import run_own_tests
from runner.stage import Stage
from runner.tiers import LAB_PROJECT, Suite

# Their tests run in virtual time, so a build beside them cannot make them fail.
VIRTUAL_TIME_PROJECTS = ("Ha.Simulation.Tests", "Ha.Patched.Tests")


class Run:
    def __init__(self, plan: Plan, report: Report) -> None:
        self._plan, self._report, self._progress = plan, report, plan.progress
        self._installed: set[str] = set()
        self._has_package: bool | None = None
        self._gate = [suite for suite in plan.suites if suite not in plan.kept]
        self._areas = [suite for suite in plan.areas if suite not in plan.kept]

    def execute(self) -> None:
        plan, report = self._plan, self._report
        for suite, result in plan.kept.items():
            report.adopt(Stage(suite.name, ARTIFACTS, result.seconds, result.passed, result.failed))
        if self._progress:
            self._progress.forget(self._gate + self._areas)
        if plan.lints:
            report.stage("lint", partial(lint, skips_fail=plan.skips_fail))
        if plan.tests_runner:
            report.stage("runner", partial(run_own_tests, skips_fail=plan.skips_fail))
        if not self._gate and not self._areas:
            return
        if report.stage("build", partial(prepare.build, targets=plan.builds)):
            self._run_gate()
            queues.run_areas([suite for suite in self._areas if self._prepare(suite)], self._run)

    def _run_gate(self) -> None:
        """Builds the package beside the simulations, and waits for it before any test that runs in real time."""
        needs_package = self._plan.packages and any(suite.project == LAB_PROJECT for suite in self._gate + self._areas)
        packaging: Future[None] | None = None
        for suite in self._gate:
            allows_build = suite.tier == "gate" and suite.project in VIRTUAL_TIME_PROJECTS
            if packaging and not allows_build:
                packaging.result()
            if not self._prepare(suite):
                continue
            if allows_build and needs_package and not packaging:
                packaging = queues.start(self._package)
            self._run(suite)
        if packaging:
            packaging.result()

    def _prepare(self, suite: Suite) -> bool:
        """Returns whether the suite can run."""
        # The unit tier is the first part of the gate, and some of its tests are skipped without the gate's libraries.
        tier = "gate" if suite.tier == "unit" else suite.tier
        if self._plan.installs and tier in prepare.DEBIAN_PACKAGES and tier not in self._installed:
            self._installed.add(tier)
            self._report.stage(f"install for {tier}", partial(prepare.install, tier=tier))
        if not self._plan.packages or suite.project != LAB_PROJECT:
            return True
        self._package()
        return bool(self._has_package)

    def _package(self) -> None:
        if self._has_package is None:
            self._has_package = self._report.stage("package", partial(prepare.package, prebuilt=self._plan.prebuilt))

    def _run(self, suite: Suite) -> None:
        work = partial(
            run_tests,
            project=suite.project,
            test_filter=suite.filter,
            repeat_commands=self._report.repeat_commands,
            skips_fail=self._plan.skips_fail,
        )
        self._report.stage(suite.name, work, partial(self._record, suite))

    def _record(self, suite: Suite, stage: Stage) -> None:
        if self._progress:
            self._progress.record(stage)
        if self._plan.records_times and not queues.yields_to_others(suite, self._areas):
            times.record(stage)
