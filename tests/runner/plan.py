"""Decides which stages a command line runs."""

import os
import re
from dataclasses import dataclass, field, replace

from runner import search
from runner.tiers import LAB_PROJECT, Suite, areas, read_suites

SOLUTION = ["HaCluster.sln"]


class UsageError(Exception):
    """The command line selects nothing."""


@dataclass(frozen=True)
class Plan:
    suites: list[Suite]
    builds: list[str]
    lints: bool = False
    installs: bool = False
    packages: bool = False
    skips_fail: bool = False
    resumes: bool = False
    # The suites of the full tier's areas, which run after the others.
    areas: list[Suite] = field(default_factory=list)


def plan_for(arguments: list[str]) -> Plan:
    is_root = os.geteuid() == 0
    suites = read_suites()
    gate = [suite for suite in suites if suite.tier in ("unit", "gate")]
    match arguments:
        case []:
            return Plan(gate, SOLUTION, lints=True, installs=is_root, packages=is_root)
        case ["--fast"]:
            fast = [suite for suite in gate if suite.project != LAB_PROJECT]
            return Plan(fast, SOLUTION, lints=True, installs=is_root)
        case ["lint"]:
            return Plan([], [], lints=True, skips_fail=True)
        case ["unit"]:
            unit = [suite for suite in suites if suite.tier == "unit"]
            return Plan(unit, _projects(unit))
        case ["full"] | ["full", "--resume"]:
            rest = [suite for suite in suites if suite not in gate]
            full = Plan(gate, SOLUTION, lints=True, installs=is_root, packages=is_root, skips_fail=True)
            return replace(full, areas=rest, resumes=len(arguments) > 1)
        case ["full", area] if area in areas():
            chosen = [suite for suite in suites if suite.tier == f"full/{area}"]
            has_lab = any(suite.project == LAB_PROJECT for suite in chosen)
            # The manual's commands use the builds of other projects.
            builds = SOLUTION if area == "manual" else _projects(chosen)
            return Plan(chosen, builds, installs=is_root, packages=is_root and has_lab, skips_fail=True)
        case ["full", area]:
            raise UsageError(f"Unknown area '{area}'. The areas are: {', '.join(areas())}.")
        case [name] if re.fullmatch(r"[\w.]+", name):
            return _plan_by_name(name, suites, is_root)
        case _:
            raise UsageError(f"Unexpected arguments: {' '.join(arguments)}. See ./test --help.")


def _plan_by_name(name: str, suites: list[Suite], is_root: bool) -> Plan:
    found = {project: search.find(project, name) for project in dict.fromkeys(suite.project for suite in suites)}
    test_filter = f"FullyQualifiedName~{name}&Tier!=inner"
    chosen = [Suite(name, project, test_filter) for project, tests in found.items() if tests]
    if not chosen:
        raise UsageError(f"No test has '{name}' in its namespace, class or method name.")
    needs_lab = any(test.needs_lab for tests in found.values() for test in tests)
    return Plan(chosen, _projects(chosen), packages=is_root and needs_lab)


def _projects(suites: list[Suite]) -> list[str]:
    return [f"tests/{suite.project}" for suite in suites]
