"""Runs the stages of a plan: the build, and then the jobs beside the preparations that they need."""

from concurrent.futures import Future
from functools import partial

from runner import jobs, prepare, queues, times
from runner.execute import run_tests
from runner.jobs import Job
from runner.lint import lint
from runner.paths import ARTIFACTS
from runner.plan import Plan
from runner.report import Report
from runner.selftest import run_own_tests
from runner.stage import Stage
from runner.tiers import GATE, LAB_PROJECT

# Below the tests that run in real time, and above the simulations, for which nothing waits.
PREPARATION_PRIORITY = 5


class Run:
    def __init__(self, plan: Plan, report: Report) -> None:
        self._plan, self._report, self._progress = plan, report, plan.progress
        self._jobs = jobs.in_order(job for job in plan.jobs if job not in plan.kept)
        self._preparations: dict[str, Future[bool]] = {}

    def execute(self) -> None:
        plan, report = self._plan, self._report
        for job, result in plan.kept.items():
            report.adopt(Stage(job.name, ARTIFACTS, result.seconds, result.passed, result.failed))
        if self._progress:
            self._progress.forget(self._jobs)
        beside_build = [queues.start(self._check_scripts), queues.start(self._install)]
        is_built = bool(self._jobs) and self._stage("build", partial(prepare.build, targets=plan.builds))
        beside_build[1].result()
        if is_built:
            self._run_jobs()
        beside_build[0].result()

    def _check_scripts(self) -> None:
        if self._plan.lints:
            self._stage("lint", partial(lint, skips_fail=self._plan.skips.are_failures))
        if self._plan.tests_runner:
            self._stage("runner", partial(run_own_tests, skips_fail=self._plan.skips.are_failures))

    def _install(self) -> None:
        """Ends before the first test starts, because a test checks for its packages when it is discovered."""
        packages = prepare.debian_packages(job.area for job in self._jobs)
        if self._plan.installs and packages:
            self._report.stage("install", lambda stage: stage.check("deploy/need", *packages))

    def _run_jobs(self) -> None:
        slots = self._plan.slots
        foreground = [
            queues.Entry(partial(self._run, job), job.slots(slots), self._needs(job))
            for job in self._jobs
            if not job.is_background
        ]
        background = [queues.Entry(partial(self._run, job)) for job in self._jobs if job.is_background]
        simulations = queues.start(partial(queues.run_queue, background, jobs.CORES, queues.LOWEST_PRIORITY))
        queues.run_queue(foreground, slots)
        simulations.result()

    def _needs(self, job: Job) -> list[Future[bool]]:
        """Starts what the job needs. Preparations run one at a time, because they share directories."""
        plan = self._plan
        steps: dict[str, prepare.Work] = {}
        if plan.packages and job.suite.project == LAB_PROJECT:
            steps["package"] = partial(prepare.package, prebuilt=plan.prebuilt)
        if plan.installs and job.area != GATE:
            steps |= prepare.steps_for(job.suite)
        for name, work in steps.items():
            if name not in self._preparations:
                earlier = next(reversed(self._preparations.values()), None)
                stage = partial(self._stage, name, work)
                self._preparations[name] = queues.start_after(earlier, stage, PREPARATION_PRIORITY)
        return [self._preparations[name] for name in steps]

    def _stage(self, name: str, work: prepare.Work) -> bool:
        return self._report.stage(name, work, times.record if self._plan.records_times else None)

    def _run(self, job: Job) -> None:
        work = partial(run_tests, job=job, repeat_commands=self._report.repeat_commands, skips=self._plan.skips)
        self._report.stage(job.name, work, partial(self._record, job))

    def _record(self, job: Job, stage: Stage) -> None:
        if self._progress:
            self._progress.record(job, stage)
        if self._plan.records_times:
            times.record_job(job, stage)
