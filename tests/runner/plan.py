"""Decides which stages a command line runs."""

import os
import re
from dataclasses import dataclass, field
from pathlib import Path

from runner import search, times
from runner.affected import AffectedAreas
from runner.changes import Checkout
from runner.errors import UsageError
from runner.options import FullOptions, parse_full
from runner.paths import ROOT
from runner.progress import Progress, Result
from runner.selection import select
from runner.tiers import GATE, LAB_PROJECT, Suite, areas, read_suites

SOLUTION = ["HaCluster.sln"]


@dataclass(frozen=True)
class Plan:
    suites: list[Suite]
    builds: list[str]
    lints: bool = False
    tests_runner: bool = False
    installs: bool = False
    packages: bool = False
    skips_fail: bool = False
    records_times: bool = False
    only_lists: bool = False
    prebuilt: Path | None = None
    progress: Progress | None = None
    # The suites of the full tier's areas, which run after the others.
    areas: list[Suite] = field(default_factory=list)
    # The suites that do not run, because --resume keeps their results.
    kept: dict[Suite, Result] = field(default_factory=dict)
    explanation: list[str] = field(default_factory=list)


def plan_for(arguments: list[str]) -> Plan:
    is_root = os.geteuid() == 0
    suites = read_suites()
    gate = [suite for suite in suites if suite.area == GATE]
    match arguments:
        case []:
            return Plan(
                gate, SOLUTION, lints=True, tests_runner=True, installs=is_root, packages=is_root, records_times=True
            )
        case ["--fast"]:
            fast = [suite for suite in gate if suite.project != LAB_PROJECT]
            return Plan(fast, SOLUTION, lints=True, tests_runner=True, installs=is_root)
        case ["lint"]:
            return Plan([], [], lints=True, skips_fail=True)
        case ["unit"]:
            unit = [suite for suite in suites if suite.tier == "unit"]
            return Plan(unit, _projects(unit))
        case ["--runner"]:
            return Plan([], [], tests_runner=True)
        case ["full", *rest]:
            return _plan_full(parse_full(rest, areas()), suites, is_root)
        case [name] if re.fullmatch(r"[\w.]+", name):
            return _plan_by_name(name, suites, is_root)
        case _:
            raise UsageError(f"Unexpected arguments: {' '.join(arguments)}. See ./test --help.")


def _plan_full(options: FullOptions, suites: list[Suite], is_root: bool) -> Plan:
    checkout, table = Checkout(ROOT), AffectedAreas.read()
    affected = table.reasons(checkout.changed_since(options.changed)) if options.changed else None
    selected, explanation = select(options, areas(), affected, times.read_minutes())
    chosen = [suite for suite in suites if suite.area in selected]

    progress = Progress(checkout)
    verdicts = progress.judge(chosen, table, options.retries_failed) if options.resumes else {}
    kept = {suite: verdict.kept for suite, verdict in verdicts.items() if verdict.kept}
    for suite, verdict in verdicts.items():
        explanation.append(f"{'keep' if verdict.kept else 'run':4} {suite.name:36}  {verdict.reason}")
    if any(result.failed for result in kept.values()):
        explanation.append("To run the failed suites again, add --retry-failed.")

    to_run = [suite for suite in chosen if suite not in kept]
    # The manual's commands use the builds of other projects.
    needs_solution = any(suite.area in (GATE, "manual") for suite in to_run)
    return Plan(
        [suite for suite in chosen if suite.area == GATE],
        SOLUTION if needs_solution else _projects(to_run),
        lints=GATE in selected,
        tests_runner=GATE in selected,
        installs=is_root,
        packages=is_root,
        skips_fail=True,
        records_times=True,
        only_lists=options.lists,
        prebuilt=options.package,
        progress=progress,
        areas=[suite for suite in chosen if suite.area != GATE],
        kept=kept,
        explanation=explanation,
    )


def _plan_by_name(name: str, suites: list[Suite], is_root: bool) -> Plan:
    found = {project: search.find(project, name) for project in dict.fromkeys(suite.project for suite in suites)}
    test_filter = f"FullyQualifiedName~{name}&Tier!=inner"
    chosen = [Suite(name, project, test_filter) for project, tests in found.items() if tests]
    if not chosen:
        raise UsageError(f"No test has '{name}' in its namespace, class or method name.")
    needs_lab = any(test.needs_lab for tests in found.values() for test in tests)
    return Plan(chosen, _projects(chosen), packages=is_root and needs_lab)


def _projects(suites: list[Suite]) -> list[str]:
    return list(dict.fromkeys(f"tests/{suite.project}" for suite in suites))
