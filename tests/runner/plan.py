"""Decides which stages a command line runs."""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

from runner import search, times
from runner.affected import AffectedAreas
from runner.changes import Checkout
from runner.errors import UsageError
from runner.jobs import DEFAULT_SLOTS, Job, split
from runner.options import FullOptions, parse_full
from runner.paths import ROOT
from runner.progress import Progress, Result
from runner.selection import select
from runner.skips import Skips
from runner.tiers import GATE, LAB_PROJECT, Suite, areas, read_suites

SOLUTION = ["HaCluster.sln"]


@dataclass(frozen=True)
class Plan:
    jobs: list[Job]
    builds: list[str]
    lints: bool = False
    tests_runner: bool = False
    installs: bool = False
    packages: bool = False
    skips: Skips = Skips.ALLOWED
    records_times: bool = False
    only_lists: bool = False
    slots: int = DEFAULT_SLOTS
    prebuilt: Path | None = None
    progress: Progress | None = None
    # The jobs that do not run, because --resume keeps their results.
    kept: dict[Job, Result] = field(default_factory=dict)
    explanation: list[str] = field(default_factory=list)


def plan_for(arguments: list[str]) -> Plan:
    is_root = os.geteuid() == 0
    suites, seconds = read_suites(), times.read_seconds()
    jobs = [job for suite in suites for job in split(suite, seconds)]
    gate = [job for job in jobs if job.area == GATE]
    match arguments:
        case []:
            return Plan(
                gate, SOLUTION, lints=True, tests_runner=True, installs=is_root, packages=is_root, records_times=True
            )
        case ["--fast"]:
            fast = [job for job in gate if job.suite.project != LAB_PROJECT]
            return Plan(fast, SOLUTION, lints=True, tests_runner=True, installs=is_root)
        case ["lint"]:
            return Plan([], [], lints=True, skips=Skips.FORBIDDEN)
        case ["unit"]:
            unit = [job for job in jobs if job.suite.tier == "unit"]
            return Plan(unit, _projects(unit))
        case ["--runner"]:
            return Plan([], [], tests_runner=True)
        case ["full" | "release" as tier, *rest]:
            return _plan_areas(parse_full(rest, areas(suites), is_release=tier == "release"), jobs, is_root)
        case [name] if re.fullmatch(r"[\w.]+", name):
            return _plan_by_name(name, suites, is_root)
        case _:
            raise UsageError(f"Unexpected arguments: {' '.join(arguments)}. See ./test --help.")


def _plan_areas(options: FullOptions, jobs: list[Job], is_root: bool) -> Plan:
    checkout, table = Checkout(ROOT), AffectedAreas.read()
    affected = table.reasons(checkout.changed_since(options.changed)) if options.changed else None
    selected, explanation = select(options, jobs, affected)
    chosen = [job for job in jobs if job.area in selected]

    progress = Progress(checkout)
    verdicts = progress.judge(chosen, table, options.retries_failed) if options.resumes else {}
    kept = {job: verdict.kept for job, verdict in verdicts.items() if verdict.kept}
    for job, verdict in verdicts.items():
        explanation.append(f"{'keep' if verdict.kept else 'run':4} {job.name:36}  {verdict.reason}")
    if any(result.failed for result in kept.values()):
        explanation.append("To run the failed jobs again, add --retry-failed.")

    return Plan(
        chosen,
        _builds([job for job in chosen if job not in kept]),
        lints=GATE in selected,
        tests_runner=GATE in selected,
        installs=is_root,
        packages=is_root,
        skips=Skips.FORBIDDEN if options.is_release else Skips.ONLY_FOR_REFERENCE_DATA,
        records_times=True,
        only_lists=options.lists,
        slots=options.slots,
        prebuilt=options.package,
        progress=progress,
        kept=kept,
        explanation=explanation,
    )


def _plan_by_name(name: str, suites: list[Suite], is_root: bool) -> Plan:
    found = {project: search.find(project, name) for project in dict.fromkeys(suite.project for suite in suites)}
    test_filter = f"FullyQualifiedName~{name}&Tier!=inner"
    chosen = [Job(Suite(name, project, test_filter), test_filter) for project, tests in found.items() if tests]
    if not chosen:
        raise UsageError(f"No test has '{name}' in its namespace, class or method name.")
    needs_lab = any(test.needs_lab for tests in found.values() for test in tests)
    return Plan(chosen, _projects(chosen), packages=is_root and needs_lab)


def _builds(jobs: list[Job]) -> list[str]:
    # The manual's commands use the builds of other projects.
    return SOLUTION if any(job.area in (GATE, "manual") for job in jobs) else _projects(jobs)


def _projects(jobs: list[Job]) -> list[str]:
    return list(dict.fromkeys(f"tests/{job.suite.project}" for job in jobs))
