"""Runs the stages of a plan in order."""

import math
import time
from dataclasses import replace
from functools import partial

from runner import prepare, queues, times
from runner.execute import run_tests
from runner.lint import lint
from runner.paths import ARTIFACTS
from runner.plan import SOLUTION, Plan
from runner.report import Report
from runner.selftest import run_own_tests
from runner.stage import Stage
from runner.tiers import LAB_PROJECT, Suite


class Run:
    def __init__(self, plan: Plan, report: Report) -> None:
        self._plan, self._report, self._progress = plan, report, plan.progress
        self._installed: set[str] = set()
        self._has_package: bool | None = None
        self._foreground_ended_at = math.inf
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
        """Runs the simulations on the CPU time that the other suites and the packaging leave."""
        simulations = [suite for suite in self._gate if queues.is_gate_simulation(suite) and self._prepare(suite)]
        background = queues.start(partial(self._run_all, simulations), queues.LOWEST_PRIORITY)
        self._run_all([suite for suite in self._gate if suite not in simulations])
        self._foreground_ended_at = time.monotonic()
        background.result()

    def _run_all(self, suites: list[Suite]) -> None:
        for suite in suites:
            if self._prepare(suite):
                self._run(suite)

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
            plan = self._plan
            work = partial(prepare.package, prebuilt=plan.prebuilt, is_solution_built=plan.builds == SOLUTION)
            self._has_package = self._report.stage("package", work)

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
        if queues.is_gate_simulation(suite):
            # Only the time by which it prolongs the gate counts.
            stage = replace(stage, seconds=min(stage.seconds, max(0, time.monotonic() - self._foreground_ended_at)))
        if self._plan.records_times and not queues.yields_to_others(suite, self._areas):
            times.record(stage)
